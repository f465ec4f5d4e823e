package queues

import (
	"fmt"
	"slices"
	"time"

	"odradek/jepsen/check"
)

// String describes the delivery for a violation.
func (d delivery) String() string {
	return fmt.Sprintf("delivery %d of offset %d to %s at %v", d.Count, d.Offset, d.Member,
		time.Duration(d.Received))
}

// String describes the acknowledgement for a violation.
func (a ack) String() string {
	return fmt.Sprintf("the %v that %s sent at %v", a.kind, a.Member, time.Duration(a.Sent))
}

func (c *checker) content() {
	for _, v := range c.views {
		for _, r := range v.records {
			for _, d := range r.deliveries {
				removed := r.Removable && !r.Control && (d.Hash == 0 || r.Hash == 0)
				if int(r.offset) >= len(c.history.Log) {
					c.report([]int{d.ID}, "%v is beyond the log end offset %d", d, len(c.history.Log))
				} else if d.Hash != r.Hash && !removed {
					c.report([]int{d.ID}, "%v has hash %x, but the log has %x", d, d.Hash, r.Hash)
				}
			}
		}
	}
}

func (c *checker) isolation() {
	if !c.history.Settings.ReadCommitted {
		return
	}
	for _, v := range c.views {
		unstableUntil := check.Event(0)
		for _, r := range v.records {
			// an open transaction does not hold back the last stable offset once its records are deleted
			if !r.Removable {
				unstableUntil = max(unstableUntil, r.OpenUntil)
			}
			for _, d := range r.deliveries {
				if r.Aborted && d.Hash != 0 {
					c.report([]int{d.ID}, "%v is of an aborted record", d)
				} else if d.Return < max(unstableUntil, r.OpenUntil) {
					c.report([]int{d.ID}, "%v is not below the first open transaction", d)
				}
			}
		}
	}
}

func (c *checker) exclusive(r *record) {
	for _, first := range r.deliveries {
		for _, next := range r.deliveries {
			if next.Count > first.Count && r.lockedDuring(first, &next.Request) {
				c.report([]int{first.ID, next.ID}, "%v happened during the lock of %v", next, first)
			}
		}
	}
}

func (c *checker) final(r *record) {
	for _, d := range r.deliveries {
		for _, a := range r.acks {
			if a.kind.isFinal() && r.follows(d, a) {
				c.report([]int{a.ID, d.ID}, "%v follows %v, which was confirmed", d, a)
			}
		}
		if p := r.passed(); r.offset < r.view.start || p != nil && p.Return < d.Call {
			c.report([]int{d.ID}, "%v is below the start offset", d)
		}
	}
}

func (c *checker) deliveryCount(r *record) {
	for i, d := range r.deliveries {
		if limit := r.view.settings.DeliveryLimit; d.Count < 1 || d.Count > limit {
			c.report([]int{d.ID}, "%v has a count outside 1 to %d", d, limit)
		}
		for j, other := range r.deliveries {
			repeats := j < i && other.Count == d.Count
			if d.sameTerm(&other.Request) && (repeats || other.Return < d.Call && other.Count > d.Count) {
				c.report([]int{other.ID, d.ID}, "%v follows %v under the same leader", d, other)
			}
		}
		for _, a := range r.acks {
			if a.kind == Release && r.follows(d, a) && d.Count <= r.countAt(a) {
				c.report([]int{a.ID, d.ID}, "%v follows %v for delivery %d", d, a, r.countAt(a))
			}
		}
	}
}

func (c *checker) backoff(r *record) {
	for _, a := range r.acks {
		delay := r.view.settings.delay(r.countAt(a))
		for _, d := range r.deliveries {
			if a.kind == Release && delay > 0 && r.follows(d, a) && d.Received < a.Sent.Plus(delay) {
				c.report([]int{a.ID, d.ID}, "%v is less than %v after %v", d, delay, a)
			}
		}
	}
}

func (c *checker) holderOnly(r *record) {
	for _, a := range r.acks {
		if a.Outcome == check.OK && !r.mayHold(a.Request) && !r.mayBeFinal(a.Return) {
			c.report([]int{a.ID}, "%v succeeded for offset %d, which it never acquired", a, r.offset)
		}
	}
}

func (c *checker) lockKept(v *view) {
	for _, a := range v.Acks {
		doubtful := func(one AckedOffset) bool { return !v.records[one.Offset].heldBy(&a.Request) }
		if a.NotHeld && !slices.ContainsFunc(a.Offsets, doubtful) {
			c.report([]int{a.ID}, "%s held all of %v at %v, but its acknowledgement was rejected",
				a.Member, a.Offsets, time.Duration(a.Sent))
		}
	}
}
