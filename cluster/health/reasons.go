package health

import (
	"fmt"
	"slices"
	"strings"
)

const (
	// muchBehind is how many entries a gateway may be late by that takes part. Under load some
	// thousand are on their way at any moment, and the gateways do not answer at the same one.
	muchBehind = 20_000
	// soonFull is how many days before a disk is full somebody is told.
	soonFull = 7
	// namesScarce is the part of the room for names from which on somebody is told.
	namesScarce = 0.8
)

// add notes a trouble, and in a word or two what is wrong with each gateway that has it.
// What has the site down comes first.
func (j *judge) add(state State, t Trouble, word string, at ...*Gateway) {
	place := len(j.verdict.Troubles)
	if state == Down {
		place = j.down
		j.down++
	}
	if state == Down || j.verdict.State == Healthy {
		j.verdict.State = state
	}
	j.verdict.Troubles = slices.Insert(j.verdict.Troubles, place, t)
	for _, g := range at {
		if g.Health == "" {
			g.Health = word
		}
	}
}

// those are the gateways of the site that answered and of which something is true.
func (j *judge) those(is func(*Report) bool) (list []*Gateway) {
	for i := range j.Gateways {
		if g := &j.Gateways[i]; g.Role != "joining" && g.Report != nil && is(g.Report) {
			list = append(list, g)
		}
	}
	return list
}

func names(list []*Gateway) string {
	all := make([]string, len(list))
	for i, g := range list {
		all[i] = g.Name
	}
	return and(all)
}

// outside: the asked gateway is in no site, or in none any more.
func (j *judge) outside() {
	if j.members > 0 {
		return
	}
	t := Trouble{Text: j.Asked + " is in no site yet"}
	var waiting []*Gateway
	for i := range j.Gateways {
		g := &j.Gateways[i]
		if g.Name == j.Asked {
			t.Do = waits(g)
			if g.Report != nil && g.Report.State == "removed" {
				t.Text = j.Asked + " was removed from " + j.Name
			}
		}
		waiting = append(waiting, g)
	}
	j.add(Down, t, "waits", waiting...)
}

// waits is what somebody can do about a gateway that is in no site yet: it says so itself.
func waits(g *Gateway) string {
	if g.Report == nil || g.Report.Unready == "" {
		return "Wait some seconds. If this lasts, look into its log."
	}
	return says(g, strings.TrimPrefix(g.Report.Unready, "it is in no site yet: "))
}

// silent: gateways do not answer.
func (j *judge) silent() {
	var silent []*Gateway
	for i := range j.Gateways {
		if g := &j.Gateways[i]; g.Role != "joining" && g.Report == nil {
			silent = append(silent, g)
		}
	}
	n := len(silent)
	if n == 0 {
		return
	}
	them, their := form(n, "it", "them"), form(n, "its", "their")
	if j.voting < j.majority() {
		j.add(Down, Trouble{
			Text: fmt.Sprintf("only %d of %s %s", j.voting, some(j.voters, "gateway"), form(j.voting, "answers", "answer")),
			Detail: fmt.Sprintf("%s %s not answer, and %d must agree before a reading is stored. What was stored before is kept.",
				names(silent), form(n, "does", "do"), j.majority()),
			Do: fmt.Sprintf("Start %s, or look after %s power and network. Where %s alone is cut off the others go on: ask one of them. "+
				"Where they are lost for good: skerry recover --help.", them, their, j.Asked),
		}, "no answer", silent...)
		return
	}
	detail := "The site goes on without " + them + "."
	switch {
	case j.leader == nil:
		detail = ""
	case j.voting-1 < j.majority():
		detail = fmt.Sprintf("The site goes on without %s, but stops when one more is lost.", them)
	}
	j.add(Harmed, Trouble{
		Text:   fmt.Sprintf("%s %s not answer", names(silent), form(n, "does", "do")),
		Detail: detail,
		Do:     fmt.Sprintf("Start %s, or look after %s power and network. Where a machine is broken for good, put a new gateway of the same name in its place, or take it out: skerry members remove.", them, their),
	}, "no answer", silent...)
}

// leaderless: enough gateways answer, and none leads.
func (j *judge) leaderless() {
	if j.leader != nil || j.members == 0 || j.voting < j.majority() {
		return
	}
	j.add(Down, Trouble{
		Text: "no gateway leads at the moment",
		Do:   "Wait some seconds: the gateways elect one by themselves. If this lasts, look into their logs.",
	}, "")
}

// refusing: no majority has room.
func (j *judge) refusing() {
	if j.leader == nil || !j.leader.Report.Refusing {
		return
	}
	at := j.those(func(r *Report) bool { return r.Disk.State != "ok" })
	if len(at) == 0 {
		at = append(at, j.leader) // there is room again, and the leader has not seen it yet
	}
	j.add(Down, Trouble{
		Text:   fmt.Sprintf("%s of %s %s full", form(len(at), "the disk", "the disks"), names(at), form(len(at), "is", "are")),
		Detail: "Readings are refused, and what was stored before is kept.",
		Do:     "Free some room, use larger disks, or keep less: skerry retention set --help. Readings are taken again by themselves when there is room.",
	}, "disk full", at...)
}

// diverged: the gateways' states differ, and nobody knows whose is right.
func (j *judge) diverged() {
	at := j.those(func(r *Report) bool { return r.Diverged })
	if len(at) == 0 {
		return
	}
	j.add(Harmed, Trouble{
		Text:   "the gateways do not agree on what is stored",
		Detail: "No majority has the same state, so nothing is shipped to the bucket.",
		Do:     "Keep all data directories, compare digest in skerry status -o json of each gateway, and restore the site from its bucket or a snapshot.",
	}, "state differs", at...)
}

// histories: two sites have the name of this one.
func (j *judge) histories() {
	var others []string
	at := j.those(func(r *Report) bool { return len(r.OtherHistory) > 0 })
	for _, g := range at {
		others = append(others, g.Report.OtherHistory...)
	}
	if len(at) == 0 {
		return
	}
	slices.Sort(others)
	others = slices.Compact(others)
	j.add(Harmed, Trouble{
		Text:   fmt.Sprintf("%s %s another history of it", and(others), form(len(others), "has", "have")),
		Detail: "One of the two was recovered or restored while the other was not lost. Each goes on by itself, and no gateway joins either while both lead.",
		Do: "Decide which is to stay: skerry status and skerry get show what each has. Save what the other one has with skerry export, " +
			"stop its gateways, and start them with empty folders.",
	}, "")
}

// diskFull: a gateway takes nothing, though the site does.
func (j *judge) diskFull() {
	for _, g := range j.those(func(r *Report) bool { return r.Disk.State == "full" }) {
		if g.Health == "disk full" {
			continue // refusing told it
		}
		j.add(Harmed, Trouble{
			Text:   "the disk of " + g.Name + " is full",
			Detail: "It takes nothing until there is room, as if it were down.",
			Do:     "Free some room, use a larger disk, or keep less: skerry retention set --help. Then it goes on by itself.",
		}, "disk full", g)
	}
}

// bucket: nothing is shipped.
func (j *judge) bucket() {
	if j.leader == nil {
		return
	}
	b := j.leader.Report.Parts.Bucket
	switch have := j.those(func(r *Report) bool { return r.Parts.Bucket != nil }); {
	case b == nil && len(have) > 0:
		j.add(Harmed, Trouble{
			Text:   "nothing is shipped to the bucket",
			Detail: fmt.Sprintf("%s leads and knows of no bucket, while %s %s.", j.leader.Name, names(have), form(len(have), "does", "do")),
			Do:     "Start " + j.leader.Name + " with the same --cloud as the others.",
		}, "no bucket", j.leader)
	case b == nil || b.Failure == "":
	case b.Stopped:
		j.add(Harmed, Trouble{
			Text:   "shipping to the bucket has stopped",
			Detail: says(j.leader, b.Failure),
			Do:     "Mend that; shipping goes on by itself some minutes later, or at once with skerry cloud sync. After a change of --cloud start the gateways again. Readings wait on the gateways' disks.",
		}, "")
	default:
		j.add(Harmed, Trouble{
			Text:   "nothing reaches the bucket",
			Detail: says(j.leader, b.Failure),
			Do:     "Look after the network and the bucket. It is tried again all the time; readings wait on the gateways' disks.",
		}, "")
	}
}

// recovering: a gateway does not vote, for it may have forgotten what it promised.
func (j *judge) recovering() {
	for _, g := range j.those(func(r *Report) bool { return r.State == "recovering" }) {
		if g.Health != "" {
			continue // a full disk keeps it from that
		}
		j.add(Harmed, Trouble{
			Text:   g.Name + " does not vote yet",
			Detail: "It may have lost some of what it had acknowledged, and gets it from the others.",
			Do:     "Nothing is to be done: it votes again by itself. If this lasts, start the gateways that do not answer: it may need one of them.",
		}, "recovers", g)
	}
}

// behind: a gateway lacks what the others have.
func (j *judge) behind() {
	late := map[string]bool{}
	for _, g := range j.those(func(r *Report) bool { return r.Missing > 0 || r.Unready != "" }) {
		late[g.ID] = true
	}
	for i := range j.Gateways {
		g := &j.Gateways[i]
		if g.Health != "" || g.Role == "joining" || !late[g.ID] && g.Behind < muchBehind || j.leader == nil {
			continue
		}
		text, detail := " catches up", ""
		switch {
		case g.Report.Unready != "":
			text, detail = " is not ready yet", says(g, g.Report.Unready)
		case g.Report.Missing > 0:
			detail = fmt.Sprintf("It fetches %s of history from the others.", some(int(g.Report.Missing), "file"))
		default:
			detail = fmt.Sprintf("It has %s entries of the log still to apply.", thousands(int(g.Behind)))
		}
		j.add(Harmed, Trouble{
			Text: g.Name + text, Detail: detail,
			Do: "Nothing is to be done. If this lasts, look after its disk and its network.",
		}, "catches up", g)
	}
}

// clocks: a gateway has the wrong time, or none.
func (j *judge) clocks() {
	for _, g := range j.those(func(r *Report) bool { return strings.HasPrefix(r.Clock, "off") }) {
		j.add(Harmed, Trouble{
			Text:   "the clock of " + g.Name + " is wrong",
			Detail: fmt.Sprintf("It is %s. Readings keep their order all the same.", g.Report.Clock),
			Do:     "Set it, and let a time server (NTP) keep it right.",
		}, "clock wrong", g)
	}
	at := j.those(func(r *Report) bool { return r.Clock == "unknown" })
	if n := len(at); n > 0 {
		j.add(Harmed, Trouble{
			Text:   fmt.Sprintf("%s %s not know the time", names(at), form(n, "does", "do")),
			Detail: form(n, "Its clock was", "Their clocks were") + " never set. Readings are stored all the same.",
			Do:     fmt.Sprintf("Let %s reach a time server (NTP).", form(n, "it", "them")),
		}, "no time", at...)
	}
}

// diskShort: a disk is almost full, or will be soon.
func (j *judge) diskShort() {
	for _, g := range j.those(func(r *Report) bool { return r.Disk.State != "full" }) {
		d := g.Report.Disk
		text, word := "the disk of "+g.Name+" is almost full", "disk short"
		if d.State == "ok" {
			if d.DaysUntilFull == nil || *d.DaysUntilFull >= soonFull {
				continue
			}
			text, word = fmt.Sprintf("the disk of %s will be full in %s", g.Name, Age(*d.DaysUntilFull*86400)), "disk fills"
		}
		if g.Health == "disk full" {
			continue // refusing told it
		}
		j.add(Harmed, Trouble{
			Text: text, Detail: "When a majority of the disks is full readings are refused.",
			Do: "Free some room, use a larger disk, or keep less: skerry retention set --help.",
		}, word, g)
	}
}

// names: the room for names of series is nearly taken.
func (j *judge) names() {
	full := 0.0
	for _, g := range j.those(func(*Report) bool { return true }) {
		full = max(full, g.Report.NamesFull)
	}
	if full < namesScarce {
		return
	}
	j.add(Harmed, Trouble{
		Text:   "the room for names is almost full",
		Detail: fmt.Sprintf("%.0f %% of the room for names of series and units is taken; then new sensors are refused.", 100*full),
		Do:     "Look for a sensor whose name changes (skerry device ls), and erase what is not needed: skerry device erase 'NAME*'.",
	}, "")
}

// exposed: devices whose keys a thief may know.
func (j *judge) exposed() {
	devices := 0
	for _, g := range j.those(func(*Report) bool { return true }) {
		devices = max(devices, g.Report.Exposed)
	}
	if devices == 0 {
		return
	}
	j.add(Harmed, Trouble{
		Text:   "a stolen gateway knows keys of devices",
		Detail: fmt.Sprintf("%d devices have keys that were on its disk, and are taken until you replace them.", devices),
		Do:     "Give each a new one with skerry device key; skerry device show says which keys are exposed.",
	}, "")
}

// parts: what other parts of the gateways say.
func (j *judge) parts() {
	for _, g := range j.those(func(r *Report) bool { return len(r.Parts.Troubles) > 0 }) {
		for _, t := range g.Report.Parts.Troubles {
			j.add(Harmed, t, "")
		}
	}
}

// joining: gateways that are not in the site yet.
func (j *judge) joining() {
	if j.members == 0 {
		return
	}
	for i := range j.Gateways {
		g := &j.Gateways[i]
		if g.Role != "joining" {
			continue
		}
		j.add(Harmed, Trouble{Text: g.Name + " waits to join", Do: waits(g)}, "waits", g)
	}
}

// few: the site has too few gateways with a vote to do without one.
func (j *judge) few() {
	do := "Nothing is to be done: the others get a vote when they have all that is stored."
	switch j.members {
	case 1:
		do = "Let two more gateways join."
	case 2:
		do = "Let a third gateway join."
	}
	if j.Secured && j.members < 3 {
		do = strings.TrimSuffix(do, ".") + ": skerry token create --role gateway prints the command."
	}
	switch j.voters {
	case 1:
		detail := "They count as stored when they are on one disk alone."
		if j.leader != nil && j.leader.Report.Parts.Bucket != nil {
			detail = "Until the bucket has them, they may be on one disk alone."
		}
		j.add(Harmed, Trouble{Text: "nothing protects its readings yet", Detail: detail, Do: do}, "")
	case 2:
		j.add(Harmed, Trouble{
			Text: "the loss of one gateway stops it", Detail: "Two have a vote, and both must agree before a reading is stored.", Do: do,
		}, "")
	}
}

// versions: a gateway does not know what the others do.
func (j *judge) versions() {
	newest := uint32(0)
	for _, g := range j.those(func(*Report) bool { return true }) {
		newest = max(newest, g.Report.Level)
	}
	if old := j.those(func(r *Report) bool { return r.Level < newest }); len(old) > 0 {
		j.add(Harmed, Trouble{
			Text:   fmt.Sprintf("%s %s an older version", names(old), form(len(old), "runs", "run")),
			Detail: "The site uses what is new when all gateways know it.",
			Do:     "Upgrade " + names(old) + ".",
		}, "old version", old...)
	}
}

// says quotes a gateway.
func says(g *Gateway, text string) string {
	if text == "" {
		return ""
	}
	return g.Name + " says: " + text + "."
}
