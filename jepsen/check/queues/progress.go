package queues

import (
	"slices"

	"odradek/core/kafka"
	"odradek/jepsen/check"
)

// passed returns the first observation of a start offset above the record, or nil.
func (r *record) passed() *Progress {
	for i := range r.view.Progress {
		if p := &r.view.Progress[i]; p.Start > r.offset && !p.Stale {
			return p
		}
	}
	return nil
}

func (c *checker) startMonotonic(v *view) {
	for i, p := range v.Progress {
		floor := kafka.NoOffset
		for _, earlier := range v.Progress[:i] {
			if earlier.Return < p.Call && !earlier.Stale {
				floor = max(floor, earlier.Start)
			}
		}
		if p.Start < floor && !p.Stale {
			c.report([]int{p.ID}, "the start offset fell from %d to %d", floor, p.Start)
		}
	}
}

func (c *checker) noneSkipped(r *record) {
	if p := r.passed(); p != nil && !r.mayBeFinal(p.Return) {
		c.report([]int{p.ID}, "the start offset is %d, but offset %d is unfinished after %d deliveries",
			p.Start, r.offset, len(r.deliveries))
	}
}

// lag checks that the reported lag is at least the number of unfinished records. Only delivered
// records are counted, because only they were certainly below the high watermark.
func (c *checker) lag(v *view) {
	for _, p := range v.Progress {
		if p.Stale || p.Start < 0 || p.Lag == -1 {
			continue
		}
		unfinished := int64(0)
		for i := int(p.Start); i < len(v.records); i++ {
			r := &v.records[i]
			if len(r.deliveries) > 0 && r.deliveries[0].Return < p.Call && !r.mayBeFinal(p.Return) {
				unfinished++
			}
		}
		if p.Lag < unfinished {
			c.report([]int{p.ID}, "the lag at start offset %d is %d, but %d records are unfinished",
				p.Start, p.Lag, unfinished)
		}
	}
}

func (c *checker) deadLetterKept(r *record) {
	if !c.history.Settings.DeadLetters || r.passed() == nil {
		return
	}
	dead := r.wasAcked(Reject) && !r.Removable ||
		!r.mayBeSkipped() && !r.mayBeAcked(check.Never, Gap, Accept)
	matches := func(letter DeadLetter) bool { return letter.Offset == r.offset }
	if dead && !slices.ContainsFunc(c.history.DeadLetters, matches) {
		c.report([]int{r.passed().ID}, "offset %d was archived without a dead letter", r.offset)
	}
}

func (c *checker) deadLetterValid() {
	log := c.history.Log
	for _, letter := range c.history.DeadLetters {
		at := letter.Offset
		mayBeDead := func(v *view) bool {
			r := &v.records[at]
			return v.MayReset || !r.wasAcked(Accept) &&
				(r.mayBeAcked(check.Never, Reject) || r.mayBeExhausted(check.Never))
		}
		switch {
		case at < 0 || int(at) >= len(log) || !slices.ContainsFunc(c.views, mayBeDead):
			c.report(nil, "offset %d has a dead letter, but was neither rejected nor exhausted", at)
		case letter.Hash != 0 && log[at].Hash != 0 && letter.Hash != log[at].Hash:
			c.report(nil, "the dead letter of offset %d differs from the record", at)
		}
	}
}

func (c *checker) drains() {
	for _, v := range c.views {
		for _, p := range v.Progress {
			if p.Drained && (p.Start < p.End || p.Lag != 0) {
				c.report([]int{p.ID}, "the start offset stays at %d with lag %d; the log ends at %d",
					p.Start, p.Lag, p.End)
			}
		}
	}
}
