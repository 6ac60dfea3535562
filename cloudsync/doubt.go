package cloudsync

import (
	"errors"
	"slices"

	"skerry/cloudsync/target"
	"skerry/fsm"
)

// InDoubt reports that the site may hold the only copy of rows that it has shipped: this leader
// has found the table of a stream lost, or has not tried to open it yet. A bucket that is only out
// of reach is not in doubt: through an outage, shipped rows make room for new ones.
func (s *Syncer) InDoubt(stream fsm.Stream) bool {
	p, _ := s.now()
	return !p.tables[stream].tried || p.tables[stream].lost
}

// opened notes that a table's log has all that the site has shipped.
func (s *Syncer) opened(stream fsm.Stream) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t := &s.progress.tables[stream]
	t.tried, t.lost = true, false
}

// doubt notes what an error says of the rows that were shipped.
func (p *tableProgress) doubt(err error) {
	losses := []error{ErrGone, ErrLog, ErrHistory, ErrEdition, target.ErrNoBucket}
	p.tried = true
	p.lost = p.lost || slices.ContainsFunc(losses, func(e error) bool { return errors.Is(err, e) })
}
