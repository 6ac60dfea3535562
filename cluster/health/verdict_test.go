package health_test

import (
	"fmt"
	"strings"
	"testing"

	"skerry/cluster/health"
)

// site is one of so many gateways, of which the first leads and is asked.
func site(gateways int) *health.Site {
	s := &health.Site{Name: "plant-1", Asked: "gw-1"}
	for i := range gateways {
		name := fmt.Sprintf("gw-%d", i+1)
		r := &health.Report{State: "follower", Term: 3, Version: "1.0", Level: 2, Clock: "ok", Applied: 5000}
		r.Disk = health.Disk{State: "ok", Free: 9 << 30, Total: 10 << 30}
		r.Parts.Bucket = &health.Bucket{Behind: 12}
		s.Gateways = append(s.Gateways, health.Gateway{Name: name, ID: name + ".1", Role: "voter", Standing: health.Standing{Report: r}})
	}
	if gateways > 0 {
		s.Gateways[0].Role, s.Gateways[0].Report.State, s.Gateways[0].Report.PerSecond = "leader", "leader", 1204
	}
	return s
}

// silence has gateways not answer, by their place.
func silence(s *health.Site, places ...int) {
	for _, i := range places {
		s.Gateways[i].Report = nil
	}
}

// printed is a verdict as people read it, and the gateways that are not ok.
func printed(v *health.Verdict) string {
	lines := []string{string(v.Level) + ": " + v.Sentence}
	for _, t := range v.Reasons {
		lines = append(lines, strings.TrimSpace(fmt.Sprintf("- [%s] %s. %s", strings.TrimSpace(t.Code+" "+t.Node), t.Text, t.Detail)), "  "+t.Do.String())
	}
	for _, g := range v.Gateways {
		if g.Health != "ok" {
			lines = append(lines, g.Name+": "+g.Health)
		}
	}
	return strings.Join(lines, "\n")
}

func TestWhatPeopleAreTold(t *testing.T) {
	days := func(d float64) *float64 { return &d }
	tests := []struct {
		name     string
		gateways int
		change   func(s *health.Site, r []*health.Report)
		want     string
	}{
		{"all is well", 3, func(*health.Site, []*health.Report) {}, `
healthy: plant-1 is healthy: 3 of 3 gateways, gw-1 leads, 1,204 readings/s, bucket 12 s behind`},
		{"a gateway was recovered though the others lived", 3, func(_ *health.Site, r []*health.Report) {
			r[0].OtherHistory, r[1].OtherHistory = []string{"gw-3"}, []string{"gw-3"}
		}, `
harmed: plant-1 works, but gw-3 has another history of it: 3 of 3 gateways, gw-1 leads, 1,204 readings/s, bucket 12 s behind
- [other-history] gw-3 has another history of it. One of the two was recovered or restored while the other was not lost. Each goes on by itself, and no gateway joins either while both lead.
  Decide which is to stay: skerry status and skerry get show what each has. Save what the other one has with skerry export, stop its gateways, and start them with empty folders.`},
		{"nothing waits for the bucket", 3, func(_ *health.Site, r []*health.Report) { r[0].Parts.Bucket.Behind, r[0].PerSecond = 0, 0 }, `
healthy: plant-1 is healthy: 3 of 3 gateways, gw-1 leads, 0 readings/s, bucket up to date`},
		{"there is no bucket", 3, func(_ *health.Site, r []*health.Report) {
			for _, r := range r {
				r.Parts.Bucket = nil
			}
			r[0].PerSecond = 0.52
		}, `
healthy: plant-1 is healthy: 3 of 3 gateways, gw-1 leads, 0.5 readings/s, no bucket`},
		{"a site of one", 1, func(*health.Site, []*health.Report) {}, `
harmed: plant-1 works, but nothing protects its readings yet: 1 gateway, gw-1 leads, 1,204 readings/s, bucket 12 s behind
- [one-voter] nothing protects its readings yet. Until the bucket has them, they may be on one disk alone.
  Let two more gateways join.`},
		{"a secured site of one", 1, func(s *health.Site, _ []*health.Report) { s.Secured = true }, `
harmed: plant-1 works, but nothing protects its readings yet: 1 gateway, gw-1 leads, 1,204 readings/s, bucket 12 s behind
- [one-voter] nothing protects its readings yet. Until the bucket has them, they may be on one disk alone.
  Let two more gateways join: skerry token create --role gateway prints the command.`},
		{"a site of one without a bucket", 1, func(_ *health.Site, r []*health.Report) { r[0].Parts.Bucket = nil }, `
harmed: plant-1 works, but nothing protects its readings yet: 1 gateway, gw-1 leads, 1,204 readings/s, no bucket
- [one-voter] nothing protects its readings yet. They count as stored when they are on one disk alone.
  Let two more gateways join.`},
		{"a site of two", 2, func(*health.Site, []*health.Report) {}, `
harmed: plant-1 works, but the loss of one gateway stops it: 2 of 2 gateways, gw-1 leads, 1,204 readings/s, bucket 12 s behind
- [two-voters] the loss of one gateway stops it. Two have a vote, and both must agree before a reading is stored.
  Let a third gateway join.`},
		{"a third gateway has no vote yet", 3, func(s *health.Site, _ []*health.Report) { s.Gateways[2].Role = "non-voter" }, `
harmed: plant-1 works, but the loss of one gateway stops it: 3 of 3 gateways, gw-1 leads, 1,204 readings/s, bucket 12 s behind
- [two-voters] the loss of one gateway stops it. Two have a vote, and both must agree before a reading is stored.
  Nothing is to be done: the others get a vote when they have all that is stored.`},
		{"an operator has taken a vote", 3, func(s *health.Site, _ []*health.Report) {
			s.Gateways[1].Role, s.Gateways[2].Role, s.Gateways[2].Demoted = "non-voter", "non-voter", true
		}, `
harmed: plant-1 works, but nothing protects its readings yet: 3 of 3 gateways, gw-1 leads, 1,204 readings/s, bucket 12 s behind
- [one-voter] nothing protects its readings yet. Until the bucket has them, they may be on one disk alone.
  An operator has taken the vote of gw-3. Give it back: skerry members promote gw-3.`},
		{"a gateway is missing", 3, func(s *health.Site, _ []*health.Report) { silence(s, 2) }, `
harmed: plant-1 works, but gw-3 does not answer: 2 of 3 gateways, gw-1 leads, 1,204 readings/s, bucket 12 s behind
- [gateway-down gw-3] gw-3 does not answer. Nothing is lost. Bring it back soon: if another fails, new readings stop.
  Start it, or check its power and network. If it is broken for good, put a new gateway of the same name in its place, or take it out: skerry members remove gw-3.
gw-3: no answer`},
		{"one of five is missing", 5, func(s *health.Site, _ []*health.Report) { silence(s, 2) }, `
harmed: plant-1 works, but gw-3 does not answer: 4 of 5 gateways, gw-1 leads, 1,204 readings/s, bucket 12 s behind
- [gateway-down gw-3] gw-3 does not answer. Nothing is lost. The site goes on without it.
  Start it, or check its power and network. If it is broken for good, put a new gateway of the same name in its place, or take it out: skerry members remove gw-3.
gw-3: no answer`},
		{"two of five are missing", 5, func(s *health.Site, _ []*health.Report) { silence(s, 2, 4) }, `
harmed: plant-1 works, but gw-3 does not answer: 3 of 5 gateways, gw-1 leads, 1,204 readings/s, bucket 12 s behind
- [gateway-down gw-3] gw-3 does not answer. Nothing is lost. Bring it back soon: if another fails, new readings stop.
  Start it, or check its power and network. If it is broken for good, put a new gateway of the same name in its place, or take it out: skerry members remove gw-3.
- [gateway-down gw-5] gw-5 does not answer. Nothing is lost. Bring it back soon: if another fails, new readings stop.
  Start it, or check its power and network. If it is broken for good, put a new gateway of the same name in its place, or take it out: skerry members remove gw-5.
gw-3: no answer
gw-5: no answer`},
		{"the majority is missing", 3, func(s *health.Site, r []*health.Report) {
			silence(s, 1, 2)
			r[0].State = "candidate"
			r[0].Unready = "no leader"
		}, `
down: plant-1 takes no readings, as gw-1 sees it: only 1 of 3 gateways answers, bucket 12 s behind
- [no-majority] only 1 of 3 gateways answers. What was stored before is kept. 2 gateways must agree before a new reading is stored.
  Bring gw-2 and gw-3 back. If gw-1 alone is cut off the others go on: ask one of them. If they are lost for good: skerry recover --help.
- [gateway-down gw-2] gw-2 does not answer.
  Start it, or check its power and network.
- [gateway-down gw-3] gw-3 does not answer.
  Start it, or check its power and network.
gw-2: no answer
gw-3: no answer`},
		{"no gateway leads", 3, func(_ *health.Site, r []*health.Report) { r[0].State = "follower" }, `
down: plant-1 takes no readings: no gateway leads at the moment, bucket 12 s behind
- [no-leader] no gateway leads at the moment.
  Wait some seconds: the gateways elect one by themselves. If this lasts, look into their logs.`},
		{"the leader has just died", 3, func(s *health.Site, _ []*health.Report) { s.Asked = "gw-2"; silence(s, 0) }, `
down: plant-1 takes no readings: no gateway leads at the moment, bucket 12 s behind
- [no-leader] no gateway leads at the moment.
  Wait some seconds: the gateways elect one by themselves. If this lasts, look into their logs.
- [gateway-down gw-1] gw-1 does not answer. Nothing is lost. Bring it back soon: if another fails, new readings stop.
  Start it, or check its power and network. If it is broken for good, put a new gateway of the same name in its place, or take it out: skerry members remove gw-1.
gw-1: no answer`},
		{"a deposed leader does not know it yet", 3, func(_ *health.Site, r []*health.Report) { r[1].State, r[1].Term = "leader", 4 }, `
healthy: plant-1 is healthy: 3 of 3 gateways, gw-2 leads, 0 readings/s, bucket 12 s behind`},
		{"all disks are full", 3, func(_ *health.Site, r []*health.Report) {
			r[0].Refusing, r[0].Disk.State, r[2].Disk.State = true, "short", "full"
		}, `
down: plant-1 takes no readings: the disks of gw-1 and gw-3 are full, bucket 12 s behind
- [no-room] the disks of gw-1 and gw-3 are full. Readings are refused, and what was stored before is kept.
  Free some room, use larger disks, or keep less: skerry retention set --help. Readings are taken again by themselves when there is room.
gw-1: disk full
gw-3: disk full`},
		{"a full disk, with a gateway missing", 3, func(s *health.Site, r []*health.Report) {
			silence(s, 1)
			r[0].Refusing, r[0].Disk.State = true, "short"
		}, `
down: plant-1 takes no readings: the disk of gw-1 is full, bucket 12 s behind
- [no-room] the disk of gw-1 is full. Readings are refused, and what was stored before is kept.
  Free some room, use larger disks, or keep less: skerry retention set --help. Readings are taken again by themselves when there is room.
- [gateway-down gw-2] gw-2 does not answer. Nothing is lost. Bring it back soon: if another fails, new readings stop.
  Start it, or check its power and network. If it is broken for good, put a new gateway of the same name in its place, or take it out: skerry members remove gw-2.
gw-1: disk full
gw-2: no answer`},
		{"one disk is full", 3, func(_ *health.Site, r []*health.Report) { r[1].Disk.State = "full" }, `
harmed: plant-1 works, but the disk of gw-2 is full: 3 of 3 gateways, gw-1 leads, 1,204 readings/s, bucket 12 s behind
- [disk-full gw-2] the disk of gw-2 is full. It takes nothing until there is room, as if it were down.
  Free some room, use a larger disk, or keep less: skerry retention set --help. Then it goes on by itself.
gw-2: disk full`},
		{"one disk is short of room, another will be", 3, func(_ *health.Site, r []*health.Report) {
			r[1].Disk.State, r[2].Disk.DaysUntilFull = "short", days(2.6)
		}, `
harmed: plant-1 works, but the disk of gw-2 is almost full: 3 of 3 gateways, gw-1 leads, 1,204 readings/s, bucket 12 s behind
- [disk-short gw-2] the disk of gw-2 is almost full. When a majority of the disks is full readings are refused.
  Free some room, use a larger disk, or keep less: skerry retention set --help.
- [disk-short gw-3] the disk of gw-3 will be full in 3 days. When a majority of the disks is full readings are refused.
  Free some room, use a larger disk, or keep less: skerry retention set --help.
gw-2: disk short
gw-3: disk fills`},
		{"the bucket is not reached", 3, func(_ *health.Site, r []*health.Report) {
			r[0].Parts.Bucket = &health.Bucket{Behind: 3 * 3600, Failure: "bucket s3://plants: no route to host"}
		}, `
harmed: plant-1 works, but nothing reaches the bucket: 3 of 3 gateways, gw-1 leads, 1,204 readings/s, bucket 3 h behind
- [bucket-unreachable] nothing reaches the bucket. gw-1 says: bucket s3://plants: no route to host.
  Look after the network and the bucket. It is tried again all the time; readings wait on the gateways' disks.`},
		{"shipping has stopped", 3, func(_ *health.Site, r []*health.Report) {
			r[0].Parts.Bucket = &health.Bucket{Behind: 4 * 86400, Failure: "the table is of another site", Stopped: true}
		}, `
harmed: plant-1 works, but shipping to the bucket has stopped: 3 of 3 gateways, gw-1 leads, 1,204 readings/s, bucket 4 days behind
- [shipping-stopped] shipping to the bucket has stopped. gw-1 says: the table is of another site.
  Mend that; shipping goes on by itself some minutes later, or at once with skerry cloud sync. After a change of --cloud start the gateways again. Readings wait on the gateways' disks.`},
		{"the bucket is not reached, and nothing waits for it", 3, func(_ *health.Site, r []*health.Report) {
			r[0].Parts.Bucket = &health.Bucket{Failure: "bucket s3://plants: no route to host"}
		}, `
harmed: plant-1 works, but nothing reaches the bucket: 3 of 3 gateways, gw-1 leads, 1,204 readings/s
- [bucket-unreachable] nothing reaches the bucket. gw-1 says: bucket s3://plants: no route to host.
  Look after the network and the bucket. It is tried again all the time; readings wait on the gateways' disks.`},
		{"the leader has no bucket", 3, func(_ *health.Site, r []*health.Report) { r[0].Parts.Bucket = nil }, `
harmed: plant-1 works, but nothing is shipped to the bucket: 3 of 3 gateways, gw-1 leads, 1,204 readings/s, no bucket
- [no-bucket gw-1] nothing is shipped to the bucket. gw-1 leads and knows of no bucket, unlike gw-2 and gw-3.
  Start gw-1 with the same --cloud as the others.
gw-1: no bucket`},
		{"states differ", 3, func(_ *health.Site, r []*health.Report) { r[0].Diverged, r[1].Diverged = true, true }, `
harmed: plant-1 works, but the gateways do not agree on what is stored: 3 of 3 gateways, gw-1 leads, 1,204 readings/s, bucket 12 s behind
- [diverged] the gateways do not agree on what is stored. No majority has the same state, so nothing is shipped to the bucket.
  Keep all data directories, compare digest in skerry status -o json of each gateway, and restore the site from a snapshot file.
gw-1: state differs
gw-2: state differs`},
		{"a gateway recovers", 3, func(_ *health.Site, r []*health.Report) {
			r[2].State, r[2].Unready = "recovering", "it asks the others"
		}, `
harmed: plant-1 works, but gw-3 does not vote yet: 3 of 3 gateways, gw-1 leads, 1,204 readings/s, bucket 12 s behind
- [recovering gw-3] gw-3 does not vote yet. It may have lost some of what it had acknowledged, and gets it from the others.
  Nothing is to be done: it votes again by itself. If this lasts, start the gateways that do not answer: it may need one of them.
gw-3: recovers`},
		{"gateways catch up", 5, func(_ *health.Site, r []*health.Report) {
			r[1].Missing, r[2].Unready = 1, "it reads its log and is at entry 10 of 5000"
			r[0].Applied, r[3].Applied, r[4].Applied = 90_000, 89_000, 9_000
			r[1].Applied, r[2].Applied = 90_000, 90_000
		}, `
harmed: plant-1 works, but gw-2 catches up: 5 of 5 gateways, gw-1 leads, 1,204 readings/s, bucket 12 s behind
- [behind gw-2] gw-2 catches up. It fetches 1 file of history from the others.
  Nothing is to be done. If this lasts, look after its disk and its network.
- [behind gw-3] gw-3 is not ready yet. gw-3 says: it reads its log and is at entry 10 of 5000.
  Nothing is to be done. If this lasts, look after its disk and its network.
- [behind gw-5] gw-5 catches up. It has 81,000 entries of the log still to apply.
  Nothing is to be done. If this lasts, look after its disk and its network.
gw-2: catches up
gw-3: catches up
gw-5: catches up`},
		{"a wrong clock, and one that was never set", 3, func(_ *health.Site, r []*health.Report) { r[1].Clock, r[2].Clock = "off by 3m12s", "unknown" }, `
harmed: plant-1 works, but the clock of gw-2 is wrong: 3 of 3 gateways, gw-1 leads, 1,204 readings/s, bucket 12 s behind
- [clock-wrong gw-2] the clock of gw-2 is wrong. It is off by 3m12s. Readings keep their order all the same.
  Set it, and let a time server (NTP) keep it right.
- [clock-unset gw-3] gw-3 does not know the time. Its clock was never set. Readings are stored all the same.
  Let it reach a time server (NTP).
gw-2: clock wrong
gw-3: no time`},
		{"no gateway knows the time", 3, func(_ *health.Site, r []*health.Report) {
			r[0].Clock, r[1].Clock, r[2].Clock = "unknown", "unknown", "unknown"
		}, `
harmed: plant-1 works, but gw-1 does not know the time: 3 of 3 gateways, gw-1 leads, 1,204 readings/s, bucket 12 s behind
- [clock-unset gw-1] gw-1 does not know the time. Its clock was never set. Readings are stored all the same.
  Let it reach a time server (NTP).
- [clock-unset gw-2] gw-2 does not know the time. Its clock was never set. Readings are stored all the same.
  Let it reach a time server (NTP).
- [clock-unset gw-3] gw-3 does not know the time. Its clock was never set. Readings are stored all the same.
  Let it reach a time server (NTP).
gw-1: no time
gw-2: no time
gw-3: no time`},
		{"names are scarce", 3, func(_ *health.Site, r []*health.Report) { r[0].NamesFull = 0.83 }, `
harmed: plant-1 works, but the room for names is almost full: 3 of 3 gateways, gw-1 leads, 1,204 readings/s, bucket 12 s behind
- [names-short] the room for names is almost full. 83 % of the room for names of series and units is taken; then new sensors are refused.
  Look for a sensor whose name changes (skerry device ls), and erase what is not needed: skerry device erase 'NAME*'.`},
		{"a stolen gateway knew keys", 3, func(_ *health.Site, r []*health.Report) { r[0].Exposed, r[1].Exposed = 12, 12 }, `
harmed: plant-1 works, but a stolen gateway knows keys of devices: 3 of 3 gateways, gw-1 leads, 1,204 readings/s, bucket 12 s behind
- [keys-exposed] a stolen gateway knows keys of devices. 12 devices have keys that were on its disk, and are taken until you replace them.
  Give each a new one with skerry device key; skerry device show says which keys are exposed.`},
		{"a camera and a backup fail", 3, func(_ *health.Site, r []*health.Report) {
			r[1].Parts.Cameras = []health.FailedCamera{{Device: "yard", Failure: "no route to host"}}
			r[2].Parts.Backup = &health.FailedBackup{Dir: "/mnt/usb", Failure: "no such folder"}
		}, `
harmed: plant-1 works, but camera yard of gw-2 gives no pictures: 3 of 3 gateways, gw-1 leads, 1,204 readings/s, bucket 12 s behind
- [camera-down gw-2] camera yard of gw-2 gives no pictures. gw-2 says: no route to host.
  Look after its power, its network and its password. It is asked again by itself.
- [no-backup gw-3] the site is not backed up by gw-3. gw-3 says: no such folder.
  Look after the folder /mnt/usb and its disk. It is tried again every few minutes.`},
		{"a gateway waits to join", 3, func(s *health.Site, r []*health.Report) {
			s.Gateways[2].Role, r[2].State, r[2].Unready = "joining", "waiting", "it is in no site yet: no gateway at 10.0.0.9:7421 is in a site yet: check --join"
		}, `
harmed: plant-1 works, but gw-3 waits to join: 2 of 2 gateways, gw-1 leads, 1,204 readings/s, bucket 12 s behind
- [joining gw-3] gw-3 waits to join.
  gw-3 says: no gateway at 10.0.0.9:7421 is in a site yet: check --join.
- [two-voters] the loss of one gateway stops it. Two have a vote, and both must agree before a reading is stored.
  Let a third gateway join.
gw-3: waits`},
		{"a gateway is older", 3, func(_ *health.Site, r []*health.Report) { r[1].Level = 1 }, `
harmed: plant-1 works, but gw-2 runs an older version: 3 of 3 gateways, gw-1 leads, 1,204 readings/s, bucket 12 s behind
- [old-version gw-2] gw-2 runs an older version. The site uses what is new when all gateways know it.
  Upgrade gw-2.
gw-2: old version`},
		{"the asked gateway is in no site", 1, func(s *health.Site, r []*health.Report) {
			s.Gateways[0].Role, r[0].State, r[0].Unready = "joining", "waiting", "it is in no site yet: no other gateway of its site is known: name one with --join"
		}, `
down: gw-1 is in no site yet
- [no-site gw-1] gw-1 is in no site yet.
  gw-1 says: no other gateway of its site is known: name one with --join.
gw-1: waits`},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			s := site(tt.gateways)
			reports := make([]*health.Report, len(s.Gateways))
			for i := range reports {
				reports[i] = s.Gateways[i].Report
			}
			tt.change(s, reports)
			v := health.Judge(*s)
			if got := printed(&v); got != strings.TrimSpace(tt.want) {
				t.Errorf("got\n%s\nwant\n%s", got, tt.want)
			}
		})
	}
}

func TestTheHeadlineSaysTheWorstAndTheDetailWhatToDo(t *testing.T) {
	for _, c := range []struct {
		name                 string
		silent               []int
		headline, detail, do string
	}{
		{"all is well", nil, "plant-1 is healthy", "Readings are kept on 3 gateways: any one may fail, and nothing is lost.", ""},
		{"one is gone", []int{2}, "plant-1 works, but gw-3 does not answer", "Nothing is lost. Bring it back soon: if another fails, new readings stop.", "Start it, or"},
		{"most are gone", []int{1, 2}, "plant-1 takes no readings, as gw-1 sees it: only 1 of 3 gateways answers", "What was stored before is kept. 2 gateways must agree", "Bring gw-2 and gw-3 back."},
	} {
		s := site(3)
		silence(s, c.silent...)
		if v := health.Judge(*s); v.Headline.String() != c.headline || !strings.HasPrefix(v.Detail.String(), c.detail) || !strings.HasPrefix(v.Do.String(), c.do) || v.Do.String() != "" && c.do == "" {
			t.Errorf("%s: %q, %q, %q; want %q, %q, %q", c.name, v.Headline, v.Detail, v.Do, c.headline, c.detail, c.do)
		}
	}
}
