package health

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"skerry/cluster/health/language"
)

// Level is how a site does.
type Level string

const (
	Healthy Level = "healthy" // nothing is to be done
	Harmed  Level = "harmed"  // it takes readings, and something is wrong
	Down    Level = "down"    // it takes none
)

// Verdict is what people are told of a site.
type Verdict struct {
	Level    Level  `json:"level"`
	Sentence string `json:"sentence"` // all in one line for a terminal, always in English
	// Headline is how the site does and the worst of the reasons; Detail is what follows from it,
	// and Do what to do, "" for nothing.
	Headline language.Phrase `json:"headline"`
	Detail   language.Phrase `json:"detail"`
	Do       language.Phrase `json:"do"`
	Reasons  []Reason        `json:"reasons"` // the most important first
	Gateways []Gateway       `json:"-"`       // what it was made of
}

// Reason is one thing that is wrong. Code, Node and Device say which, and stay as they are while it
// lasts. Text goes on after "but", in lower case and without a full stop; Detail and Do are whole
// sentences.
type Reason struct {
	Code   string          `json:"code"`
	Node   string          `json:"node"` // "" where it is the whole site's
	Device string          `json:"device,omitempty"`
	Since  time.Time       `json:"since,omitzero"` // when the asked gateway saw it first; see History
	Text   language.Phrase `json:"text"`
	Detail language.Phrase `json:"detail"` // what follows from it, or its cause
	Do     language.Phrase `json:"do"`
}

func (r *Reason) same(as Reason) bool {
	return r.Code == as.Code && r.Node == as.Node && r.Device == as.Device
}

// In is the verdict translated.
func (v Verdict) In(l language.Language) Verdict {
	v.Headline, v.Detail, v.Do, v.Reasons = v.Headline.In(l), v.Detail.In(l), v.Do.In(l), slices.Clone(v.Reasons)
	for i := range v.Reasons {
		r := &v.Reasons[i]
		r.Text, r.Detail, r.Do = r.Text.In(l), r.Detail.In(l), r.Do.In(l)
	}
	return v
}

// Digest is equal for verdicts that have the same reasons, whichever gateway made them and
// whatever figures their texts have.
func (v *Verdict) Digest() string {
	var reasons []string
	for _, r := range v.Reasons {
		reasons = append(reasons, r.Code+" "+r.Node+" "+r.Device)
	}
	slices.Sort(reasons)
	sum := sha256.Sum256([]byte(strings.Join(reasons, "\n")))
	return hex.EncodeToString(sum[:8])
}

// Gateway is one gateway of the site, or one that waits to join.
type Gateway struct {
	Name    string `json:"name"`
	ID      string `json:"id"`      // raft's ServerID
	Address string `json:"address"` // for the other gateways
	HTTP    string `json:"http"`    // for operators, "" while unknown
	Role    string `json:"role"`    // leader, voter, non-voter or joining
	// Demoted says that an operator has taken its vote: it gets none by itself.
	Demoted bool `json:"demoted,omitempty"`
	Standing
}

// Standing is how a gateway does.
type Standing struct {
	Health string `json:"health"` // ok, or what is wrong in two words
	// Behind is how many entries of the log the gateway has still to apply that another has.
	Behind uint64  `json:"behind_entries"`
	Report *Report `json:"report"` // nil without an answer
}

// Site is what a gateway knows when it makes the verdict.
type Site struct {
	Name     string
	Asked    string // the gateway that makes it
	Secured  bool   // its gateways join by tokens
	Gateways []Gateway
}

// Judge makes the verdict.
func Judge(site Site) Verdict {
	j := &judge{Site: site, verdict: Verdict{Level: Healthy, Reasons: []Reason{}, Gateways: site.Gateways}}
	j.count()
	for _, check := range []func(){
		j.outside, j.silent, j.leaderless, j.refusing, j.diverged, j.histories, j.diskFull, j.bucket, j.recovering, j.behind,
		j.clocks, j.diskShort, j.names, j.exposed, j.parts, j.joining, j.few, j.versions,
	} {
		check()
	}
	for i := range j.verdict.Gateways {
		if g := &j.verdict.Gateways[i]; g.Health == "" {
			g.Health = "ok"
		}
	}
	j.verdict.Headline = j.headline()
	j.verdict.Detail, j.verdict.Do = j.advice()
	j.verdict.Sentence = j.sentence()
	return j.verdict
}

// judge is a verdict that is being made.
type judge struct {
	Site
	verdict  Verdict
	leader   *Gateway // nil for none
	members  int      // gateways of the site
	answered int      // of them
	voters   int
	voting   int // voters that answered
	down     int // reasons for which the site takes nothing
}

func (j *judge) count() {
	var applied uint64
	for i := range j.Gateways {
		g := &j.Gateways[i]
		voter := g.Role == "voter" || g.Role == "leader"
		if voter {
			g.Role = "voter" // until its own report says that it leads
			j.voters++
		}
		if g.Role != "joining" {
			j.members++
		}
		r := g.Report
		if r == nil {
			continue
		}
		if g.Role != "joining" {
			j.answered++
			applied = max(applied, r.Applied)
		}
		if voter {
			j.voting++
		}
		// A deposed leader may not know it yet.
		if r.State == "leader" && (j.leader == nil || r.Term > j.leader.Report.Term) {
			j.leader = g
		}
	}
	if j.leader != nil {
		j.leader.Role = "leader"
	}
	for i := range j.Gateways {
		if r := j.Gateways[i].Report; r != nil {
			j.Gateways[i].Behind = applied - min(applied, r.Applied)
		}
	}
}

// majority is how many voters have to answer.
func (j *judge) majority() int { return j.voters/2 + 1 }

// headline says how the site does and what the worst is.
func (j *judge) headline() language.Phrase {
	v := &j.verdict
	switch {
	case j.members == 0:
		return v.Reasons[0].Text
	case v.Level == Healthy:
		return say("{0} is healthy", j.Name)
	case v.Level == Harmed:
		return say("{0} works, but {1}", j.Name, v.Reasons[0].Text)
	case j.voting < j.majority():
		return say("{0} takes no readings, as {1} sees it: {2}", j.Name, j.Asked, v.Reasons[0].Text)
	}
	return say("{0} takes no readings: {1}", j.Name, v.Reasons[0].Text)
}

// advice is what follows from the headline, and what to do.
func (j *judge) advice() (detail, do language.Phrase) {
	if j.verdict.Level == Healthy {
		spare := j.voters - j.majority()
		return form(spare,
			say("Readings are kept on {0} gateways: any one may fail, and nothing is lost.", j.members),
			say("Readings are kept on {0} gateways: any {1} may fail, and nothing is lost.", j.members, spare)), do
	}
	worst := j.verdict.Reasons[0]
	return worst.Detail, worst.Do
}

// sentence says all in one line: the headline and some facts.
func (j *judge) sentence() string {
	headline := j.verdict.Headline.String()
	switch {
	case j.members == 0:
		return headline
	case j.verdict.Level == Down:
		return strings.Join(append([]string{headline}, j.bucketFact()...), ", ")
	}
	return headline + ": " + strings.Join(j.facts(), ", ")
}

// facts are who is there, what comes in and what has gone on to the bucket.
func (j *judge) facts() []string {
	list := []string{fmt.Sprintf("%d of %d gateways", j.answered, j.members)}
	if j.members == 1 {
		list[0] = "1 gateway"
	}
	if j.leader != nil {
		list = append(list, j.leader.Name+" leads", rate(j.leader.Report.PerSecond))
	}
	return append(list, j.bucketFact()...)
}

// bucketFact is how far the bucket is behind, as the leader sees it, or else who is asked.
func (j *judge) bucketFact() []string {
	from := j.leader
	for i := range j.Gateways {
		if g := &j.Gateways[i]; from == nil && g.Name == j.Asked && g.Report != nil {
			from = g
		}
	}
	if from == nil {
		return nil
	}
	switch b := from.Report.Parts.Bucket; {
	case b == nil:
		return []string{"no bucket"}
	case b.Behind >= 1:
		return []string{"bucket " + Age(b.Behind).String() + " behind"}
	case b.Failure != "":
		return nil // nothing waits, and nothing could go
	}
	return []string{"bucket up to date"}
}
