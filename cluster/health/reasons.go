package health

import (
	"math"
	"slices"
	"strings"

	"skerry/cluster/health/language"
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

// add notes a reason. What has the site down comes first.
func (j *judge) add(level Level, r Reason) {
	place := len(j.verdict.Reasons)
	if level == Down {
		place = j.down
		j.down++
	}
	if level == Down || j.verdict.Level == Healthy {
		j.verdict.Level = level
	}
	j.verdict.Reasons = slices.Insert(j.verdict.Reasons, place, r)
}

// addAt notes a reason that lies with one gateway, and marks that.
func (j *judge) addAt(g *Gateway, word language.Phrase, r Reason) {
	r.Node = g.Name
	j.add(Harmed, r)
	g.mark(word)
}

// mark says in a word or two what is wrong with a gateway, unless something worse is.
func (g *Gateway) mark(word language.Phrase) {
	if g.Health == "" {
		g.Health = word.String()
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

func always(*Report) bool { return true }

func names(list []*Gateway) language.Phrase {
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
	r := Reason{Code: "no-site", Node: j.Asked, Text: say("{0} is in no site yet", j.Asked)}
	for i := range j.Gateways {
		g := &j.Gateways[i]
		if g.Name == j.Asked {
			r.Do = waits(g)
			if g.Report != nil && g.Report.State == "removed" {
				r.Text = say("{0} was removed from {1}", j.Asked, j.Name)
			}
		}
		g.mark(say("waits"))
	}
	j.add(Down, r)
}

// waits is what somebody can do about a gateway that is in no site yet: it says so itself.
func waits(g *Gateway) language.Phrase {
	if g.Report == nil || g.Report.Unready == "" {
		return say("Wait some seconds. If this lasts, look into its log.")
	}
	return says(g, strings.TrimPrefix(g.Report.Unready, "it is in no site yet: "))
}

// silent: gateways do not answer.
func (j *judge) silent() {
	var silent []*Gateway
	for i := range j.Gateways {
		if g := &j.Gateways[i]; g.Role != "joining" && g.Report == nil {
			j.addAt(g, say("no answer"), j.gatewayDown(g.Name))
			silent = append(silent, g)
		}
	}
	if len(silent) == 0 || j.voting >= j.majority() {
		return
	}
	j.add(Down, Reason{
		Code:   "no-majority",
		Text:   form(j.voting, say("only 1 of {0} gateways answers", j.voters), say("only {0} of {1} gateways answer", j.voting, j.voters)),
		Detail: say("What was stored before is kept. {0} gateways must agree before a new reading is stored.", j.majority()),
		Do: say("Bring {0} back. If {1} alone is cut off the others go on: ask one of them. If they are lost for good: skerry recover --help.",
			names(silent), j.Asked),
	})
}

func (j *judge) gatewayDown(name string) Reason {
	r := Reason{
		Code: "gateway-down", Text: say("{0} does not answer", name), Detail: say("Nothing is lost. The site goes on without it."),
		Do: say("Start it, or check its power and network. If it is broken for good, put a new gateway of the same name in its place, or take it out: skerry members remove {0}.", name),
	}
	switch {
	case j.voting < j.majority():
		r.Detail, r.Do = language.Phrase{}, say("Start it, or check its power and network.")
	case j.voting == j.majority():
		r.Detail = say("Nothing is lost. Bring it back soon: if another fails, new readings stop.")
	}
	return r
}

// leaderless: enough gateways answer, and none leads.
func (j *judge) leaderless() {
	if j.leader != nil || j.members == 0 || j.voting < j.majority() {
		return
	}
	j.add(Down, Reason{
		Code: "no-leader", Text: say("no gateway leads at the moment"),
		Do: say("Wait some seconds: the gateways elect one by themselves. If this lasts, look into their logs."),
	})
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
	for _, g := range at {
		g.mark(say("disk full"))
	}
	j.add(Down, Reason{
		Code: "no-room", Text: form(len(at), say("the disk of {0} is full", names(at)), say("the disks of {0} are full", names(at))),
		Detail: say("Readings are refused, and what was stored before is kept."),
		Do:     say("Free some room, use larger disks, or keep less: skerry retention set --help. Readings are taken again by themselves when there is room."),
	})
}

// diverged: the gateways' states differ, and nobody knows whose is right.
func (j *judge) diverged() {
	at := j.those(func(r *Report) bool { return r.Diverged })
	if len(at) == 0 {
		return
	}
	for _, g := range at {
		g.mark(say("state differs"))
	}
	j.add(Harmed, Reason{
		Code: "diverged", Text: say("the gateways do not agree on what is stored"),
		Detail: say("No majority has the same state, so nothing is shipped to the bucket."),
		Do:     say("Keep all data directories, compare digest in skerry status -o json of each gateway, and restore the site from a snapshot file."),
	})
}

// histories: two sites have the name of this one.
func (j *judge) histories() {
	var others []string
	for _, g := range j.those(always) {
		others = append(others, g.Report.OtherHistory...)
	}
	if len(others) == 0 {
		return
	}
	slices.Sort(others)
	others = slices.Compact(others)
	j.add(Harmed, Reason{
		Code:   "other-history",
		Text:   form(len(others), say("{0} has another history of it", and(others)), say("{0} have another history of it", and(others))),
		Detail: say("One of the two was recovered or restored while the other was not lost. Each goes on by itself, and no gateway joins either while both lead."),
		Do:     say("Decide which is to stay: skerry status and skerry get show what each has. Save what the other one has with skerry export, stop its gateways, and start them with empty folders."),
	})
}

// diskFull: a gateway takes nothing, though the site does.
func (j *judge) diskFull() {
	for _, g := range j.those(func(r *Report) bool { return r.Disk.State == "full" }) {
		if g.Health == "disk full" {
			continue // refusing told it
		}
		j.addAt(g, say("disk full"), Reason{
			Code: "disk-full", Text: say("the disk of {0} is full", g.Name),
			Detail: say("It takes nothing until there is room, as if it were down."),
			Do:     say("Free some room, use a larger disk, or keep less: skerry retention set --help. Then it goes on by itself."),
		})
	}
}

// bucket: nothing is shipped.
func (j *judge) bucket() {
	if j.leader == nil {
		return
	}
	b, leader := j.leader.Report.Parts.Bucket, j.leader.Name
	switch have := j.those(func(r *Report) bool { return r.Parts.Bucket != nil }); {
	case b == nil && len(have) > 0:
		j.addAt(j.leader, say("no bucket"), Reason{
			Code: "no-bucket", Text: say("nothing is shipped to the bucket"),
			Detail: say("{0} leads and knows of no bucket, unlike {1}.", leader, names(have)),
			Do:     say("Start {0} with the same --cloud as the others.", leader),
		})
	case b == nil || b.Failure == "":
	case b.Stopped:
		j.add(Harmed, Reason{
			Code: "shipping-stopped", Text: say("shipping to the bucket has stopped"), Detail: says(j.leader, b.Failure),
			Do: say("Mend that; shipping goes on by itself some minutes later, or at once with skerry cloud sync. After a change of --cloud start the gateways again. Readings wait on the gateways' disks."),
		})
	default:
		j.add(Harmed, Reason{
			Code: "bucket-unreachable", Text: say("nothing reaches the bucket"), Detail: says(j.leader, b.Failure),
			Do: say("Look after the network and the bucket. It is tried again all the time; readings wait on the gateways' disks."),
		})
	}
}

// recovering: a gateway does not vote, for it may have forgotten what it promised.
func (j *judge) recovering() {
	for _, g := range j.those(func(r *Report) bool { return r.State == "recovering" }) {
		if g.Health != "" {
			continue // a full disk keeps it from that
		}
		j.addAt(g, say("recovers"), Reason{
			Code: "recovering", Text: say("{0} does not vote yet", g.Name),
			Detail: say("It may have lost some of what it had acknowledged, and gets it from the others."),
			Do:     say("Nothing is to be done: it votes again by itself. If this lasts, start the gateways that do not answer: it may need one of them."),
		})
	}
}

// behind: a gateway lacks what the others have.
func (j *judge) behind() {
	for _, g := range j.those(always) {
		r := Reason{Code: "behind", Text: say("{0} catches up", g.Name), Do: say("Nothing is to be done. If this lasts, look after its disk and its network.")}
		switch missing := int(g.Report.Missing); {
		case g.Health != "" || j.leader == nil:
			continue
		case g.Report.Unready != "":
			r.Text, r.Detail = say("{0} is not ready yet", g.Name), says(g, g.Report.Unready)
		case missing > 0:
			r.Detail = form(missing, say("It fetches 1 file of history from the others."), say("It fetches {0} files of history from the others.", missing))
		case g.Behind >= muchBehind:
			r.Detail = say("It has {0} entries of the log still to apply.", thousands(int(g.Behind)))
		default:
			continue
		}
		j.addAt(g, say("catches up"), r)
	}
}

// clocks: a gateway has the wrong time, or none.
func (j *judge) clocks() {
	for _, g := range j.those(func(r *Report) bool { return strings.HasPrefix(r.Clock, "off") }) {
		j.addAt(g, say("clock wrong"), Reason{
			Code: "clock-wrong", Text: say("the clock of {0} is wrong", g.Name),
			Detail: say("It is off by {0}. Readings keep their order all the same.", strings.TrimPrefix(g.Report.Clock, "off by ")),
			Do:     say("Set it, and let a time server (NTP) keep it right."),
		})
	}
	for _, g := range j.those(func(r *Report) bool { return r.Clock == "unknown" }) {
		j.addAt(g, say("no time"), Reason{
			Code: "clock-unset", Text: say("{0} does not know the time", g.Name),
			Detail: say("Its clock was never set. Readings are stored all the same."),
			Do:     say("Let it reach a time server (NTP)."),
		})
	}
}

// diskShort: a disk is almost full, or will be soon.
func (j *judge) diskShort() {
	for _, g := range j.those(func(r *Report) bool { return r.Disk.State != "full" }) {
		d := g.Report.Disk
		text, word := say("the disk of {0} is almost full", g.Name), say("disk short")
		if d.State == "ok" {
			if d.DaysUntilFull == nil || *d.DaysUntilFull >= soonFull {
				continue
			}
			text, word = say("the disk of {0} will be full in {1}", g.Name, Age(*d.DaysUntilFull*86400)), say("disk fills")
		}
		if g.Health == "disk full" {
			continue // refusing told it
		}
		j.addAt(g, word, Reason{
			Code: "disk-short", Text: text, Detail: say("When a majority of the disks is full readings are refused."),
			Do: say("Free some room, use a larger disk, or keep less: skerry retention set --help."),
		})
	}
}

// names: the room for names of series is nearly taken.
func (j *judge) names() {
	full := 0.0
	for _, g := range j.those(always) {
		full = max(full, g.Report.NamesFull)
	}
	if full < namesScarce {
		return
	}
	j.add(Harmed, Reason{
		Code: "names-short", Text: say("the room for names is almost full"),
		Detail: say("{0} % of the room for names of series and units is taken; then new sensors are refused.", math.Round(100*full)),
		Do:     say("Look for a sensor whose name changes (skerry device ls), and erase what is not needed: skerry device erase 'NAME*'."),
	})
}

// exposed: devices whose keys a thief may know.
func (j *judge) exposed() {
	devices := 0
	for _, g := range j.those(always) {
		devices = max(devices, g.Report.Exposed)
	}
	if devices == 0 {
		return
	}
	j.add(Harmed, Reason{
		Code: "keys-exposed", Text: say("a stolen gateway knows keys of devices"),
		Detail: say("{0} devices have keys that were on its disk, and are taken until you replace them.", devices),
		Do:     say("Give each a new one with skerry device key; skerry device show says which keys are exposed."),
	})
}

// parts: a camera or the backup of a gateway fails.
func (j *judge) parts() {
	for _, g := range j.those(always) {
		for _, c := range g.Report.Parts.Cameras {
			j.add(Harmed, Reason{
				Code: "camera-down", Node: g.Name, Device: c.Device, Text: say("camera {0} of {1} gives no pictures", c.Device, g.Name),
				Detail: says(g, c.Failure),
				Do:     say("Look after its power, its network and its password. It is asked again by itself."),
			})
		}
		if b := g.Report.Parts.Backup; b != nil {
			j.add(Harmed, Reason{
				Code: "no-backup", Node: g.Name, Text: say("the site is not backed up by {0}", g.Name), Detail: says(g, b.Failure),
				Do: say("Look after the folder {0} and its disk. It is tried again every few minutes.", b.Dir),
			})
		}
	}
}

// joining: gateways that are not in the site yet.
func (j *judge) joining() {
	for i := range j.Gateways {
		if g := &j.Gateways[i]; g.Role == "joining" && j.members > 0 {
			j.addAt(g, say("waits"), Reason{Code: "joining", Text: say("{0} waits to join", g.Name), Do: waits(g)})
		}
	}
}

// few: the site has too few gateways with a vote to do without one.
func (j *judge) few() {
	more := form(j.members, say("Let two more gateways join"), say("Let a third gateway join"))
	do := say("{0}.", more)
	demoted := slices.DeleteFunc(slices.Clone(j.Gateways), func(g Gateway) bool { return !g.Demoted || g.Role == "joining" })
	switch {
	case j.members >= 3 && j.members-len(demoted) < 3:
		do = say("An operator has taken the vote of {0}. Give it back: skerry members promote {0}.", demoted[0].Name)
	case j.members >= 3:
		do = say("Nothing is to be done: the others get a vote when they have all that is stored.")
	case j.Secured:
		do = say("{0}: skerry token create --role gateway prints the command.", more)
	}
	switch j.voters {
	case 1:
		detail := say("They count as stored when they are on one disk alone.")
		if j.leader != nil && j.leader.Report.Parts.Bucket != nil {
			detail = say("Until the bucket has them, they may be on one disk alone.")
		}
		j.add(Harmed, Reason{Code: "one-voter", Text: say("nothing protects its readings yet"), Detail: detail, Do: do})
	case 2:
		j.add(Harmed, Reason{
			Code: "two-voters", Text: say("the loss of one gateway stops it"),
			Detail: say("Two have a vote, and both must agree before a reading is stored."), Do: do,
		})
	}
}

// versions: a gateway does not know what the others do.
func (j *judge) versions() {
	newest := uint32(0)
	for _, g := range j.those(always) {
		newest = max(newest, g.Report.Level)
	}
	for _, g := range j.those(func(r *Report) bool { return r.Level < newest }) {
		j.addAt(g, say("old version"), Reason{
			Code: "old-version", Text: say("{0} runs an older version", g.Name),
			Detail: say("The site uses what is new when all gateways know it."), Do: say("Upgrade {0}.", g.Name),
		})
	}
}

// says quotes a gateway.
func says(g *Gateway, text string) language.Phrase { return say("{0} says: {1}.", g.Name, text) }
