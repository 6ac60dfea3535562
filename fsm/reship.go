package fsm

import "fmt"

// Edition tells apart the sets of tables that a site has shipped to. The first is 0; each later one
// is higher by a random step, so that no two buckets have the same.
type Edition uint64

// reshipReason is that of the gaps with which an edition begins.
const reshipReason = "dropped before these tables began"

// ReshipCommand gives up the site's tables for the empty ones of another edition: no row is
// synced any more, and all that was dropped is one gap of each stream. It is refused with
// Precondition unless the site is at edition From.
type ReshipCommand struct {
	From Edition `cbor:"1,keyasint"`
	To   Edition `cbor:"2,keyasint"`
}

func (ReshipCommand) Op() Op { return OpReship }

func (c ReshipCommand) validate() error {
	if c.To <= c.From {
		return fmt.Errorf("edition %d is not after %d", c.To, c.From)
	}
	return nil
}

func (c ReshipCommand) apply(s *State) Outcome {
	if s.edition == c.To {
		return Outcome{Code: Stored, Known: true}
	}
	if s.edition != c.From {
		return Outcome{Code: Precondition}
	}
	s.edition, s.synced, s.versions, s.gaps = c.To, [streams]IntervalSet{}, [streams]uint64{}, nil
	r := &s.retained
	r.lastGap, r.closedGap, r.lost = 0, 0, [2]uint64{}
	for of, from := range r.from {
		if from > 1 {
			s.recordLoss(Stream(of), Interval{1, from - 1}, reshipReason)
		}
	}
	return Outcome{Code: Stored}
}

// Edition is that of the tables which Synced and Gaps speak of.
func (s *State) Edition() Edition { return s.edition }
