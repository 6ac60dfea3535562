package fsm

// apply closes what is open. It is no error when nothing is.
func (c CutCommand) apply(s *State) Outcome {
	if s.head.rows.Len() == 0 && len(s.frames.frames) == 0 {
		return Outcome{Code: Stored, Known: true}
	}
	if s.head.rows.Len() > 0 {
		s.cutReadings()
	}
	if len(s.frames.frames) > 0 {
		s.cutFrames()
	}
	return Outcome{Code: Stored}
}

func (s *State) cutReadings() {
	c, rows := s.head.cut()
	s.closed(Closed{Stream: Readings, Cut: c, Rows: rows, Names: s.series.names})
}

func (s *State) cutFrames() { s.closed(s.frames.cut()) }

func (s *State) closed(c Closed) {
	s.cuts[c.Stream] = append(s.cuts[c.Stream], c.Cut)
	s.retained.closed[c.Stream] = append(s.retained.closed[c.Stream], s.logTime)
	s.applied.Cuts = append(s.applied.Cuts, c)
	s.chain.cut(c.Stream, &c.Cut, &s.series, &s.window)
}

// apply adds a range to what the bucket has. The version only goes up,
// whatever the order in which a leader's marks come.
func (c SyncedCommand) apply(s *State) Outcome {
	if c.Edition != s.edition {
		return Outcome{Code: Precondition}
	}
	if c.First < 1 || c.First > c.Last || c.Last > s.LastClosed(c.Stream) {
		return Outcome{Code: BadRange}
	}
	rows := Interval{c.First, c.Last}
	s.recount(c.Stream, rows)
	s.synced[c.Stream] = s.synced[c.Stream].With(rows)
	if c.Stream == Gaps {
		s.forgetGaps(rows)
	}
	s.versions[c.Stream] = max(s.versions[c.Stream], c.Version)
	return Outcome{Code: Stored, First: c.First}
}
