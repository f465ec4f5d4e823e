package ledger

import "cmp"

// Measures are the figures of a run. A nil field could not be measured.
type Measures struct {
	Counts
	// The next four are defined by Audit.
	Lost       *int `json:"lost"`
	Duplicated *int `json:"duplicated"`
	Reordered  *int `json:"reordered"`
	Aborted    *int `json:"aborted"`

	// Readers counts the groups, and the consumers without one.
	Readers     int  `json:"readers"`
	Consumed    int  `json:"consumed"`
	Redelivered int  `json:"redelivered"`
	Skipped     *int `json:"skipped"`
	// Unmeasured is the reason why one of the counts is nil.
	Unmeasured string `json:"unmeasured,omitempty"`

	Availability
	// Latency is nil if nothing was sent, and EndToEnd if nothing was consumed.
	Latency  *Latency `json:"latency"`
	EndToEnd *Latency `json:"end_to_end"`
}

// Measure returns the figures as of now.
func (l *Ledger) Measure() Measures {
	var all Filter
	m := Measures{
		Counts:       l.Count(all),
		Readers:      len(l.readers),
		Availability: l.Availability(all),
		Latency:      l.Latency(all),
		EndToEnd:     l.endToEnd(),
	}
	m.Consumed, m.Redelivered = l.Deliveries(all)
	l.Recount(&m)
	return m
}

// Recount updates the counts that depend on the logs.
func (l *Ledger) Recount(m *Measures) {
	m.Unmeasured = ""
	known := func(count int, err error) *int {
		if err != nil {
			m.Unmeasured = err.Error()
			return nil
		}
		return &count
	}
	audit, err := l.Audit(Filter{})
	m.Duplicated = known(audit.Duplicated, err)
	m.Reordered = known(audit.Reordered, err)
	m.Aborted = known(audit.Aborted, err)
	m.Skipped = known(l.Skipped(Filter{}))
	m.Lost = known(len(audit.Lost), cmp.Or(err, audit.InTransit))
}
