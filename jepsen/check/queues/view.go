package queues

import (
	"slices"

	"odradek/core/kafka"
	"odradek/jepsen/check"
)

// view is a period, indexed by offset.
type view struct {
	*Period
	settings *Settings
	// records covers the log and every offset that the period mentions.
	records []record
	// lost are the fetches with an unknown outcome.
	lost []*Fetch
	// start is Period.Start or, if that is unknown, an upper bound of it.
	start kafka.Offset
}

// record is the history of one offset in one period.
type record struct {
	Entry
	view       *view
	offset     kafka.Offset
	deliveries []delivery
	// acks holds the acknowledgements that may have taken effect. Failed ones are omitted, so that no
	// rule treats them as the cause of a change.
	acks []ack
}

type delivery struct {
	*Fetch
	Delivery
}

type ack struct {
	*Request
	kind AckType
}

func newView(h *History, p *Period) *view {
	v := &view{Period: p, settings: &h.Settings, start: kafka.Offset(len(h.Log)),
		records: make([]record, 0, len(h.Log))}
	for offset, entry := range h.Log {
		v.at(kafka.Offset(offset)).Entry = entry
	}
	for _, f := range p.Fetches {
		if f.Outcome == check.Unknown {
			v.lost = append(v.lost, f)
		}
		for _, d := range f.Deliveries {
			r := v.at(d.Offset)
			r.deliveries = append(r.deliveries, delivery{f, d})
			v.start = min(v.start, d.Offset)
		}
	}
	for _, a := range p.Acks {
		for _, one := range a.Offsets {
			if r := v.at(one.Offset); a.Outcome != check.Failed {
				r.acks = append(r.acks, ack{&a.Request, one.Type})
			}
		}
	}
	for _, progress := range p.Progress {
		if progress.Start >= 0 {
			v.start = min(v.start, progress.Start)
		}
	}
	if p.Start != kafka.NoOffset {
		v.start = p.Start
	}
	return v
}

// at returns the record at an offset, adding it if necessary.
func (v *view) at(offset kafka.Offset) *record {
	for next := kafka.Offset(len(v.records)); next <= offset; next++ {
		v.records = append(v.records, record{view: v, offset: next})
	}
	return &v.records[offset]
}

// mayHold reports whether the sender of q may have acquired the record before q returned.
func (r *record) mayHold(q *Request) bool {
	precedes := func(f *Fetch) bool { return f.Member == q.Member && f.Call < q.Return }
	return slices.ContainsFunc(r.deliveries, func(d delivery) bool { return precedes(d.Fetch) }) ||
		slices.ContainsFunc(r.view.lost, precedes)
}

// mayBeAcked reports whether a holder may have acknowledged the record with one of the given types
// before an event.
func (r *record) mayBeAcked(before check.Event, kinds ...AckType) bool {
	return slices.ContainsFunc(r.acks, func(a ack) bool {
		return a.Call < before && slices.Contains(kinds, a.kind) && r.mayHold(a.Request)
	})
}

// mayBeExhausted reports whether the record may have reached the delivery limit before an event.
func (r *record) mayBeExhausted(before check.Event) bool {
	reaches := func(count int16, since check.Event) bool {
		missing := int(r.view.settings.DeliveryLimit - count)
		for _, f := range r.view.lost {
			if f.Call < before && f.Return > since {
				missing--
			}
		}
		return missing <= 0
	}
	unseen := check.Event(0)
	for _, d := range r.deliveries {
		if d.Call < before && reaches(d.Count, d.Call) {
			return true
		}
		// d.Count includes all earlier stored deliveries, so only later lost fetches can add to it
		if !d.Stale {
			unseen = max(unseen, d.Call)
		}
	}
	return reaches(0, unseen)
}

// mayBeSkipped reports whether the group may skip the record without processing it.
func (r *record) mayBeSkipped() bool {
	return r.offset < r.view.start || r.Control || r.Removable ||
		r.Aborted && r.view.settings.ReadCommitted
}

// mayBeFinal reports whether the start offset may have passed the record before an event.
func (r *record) mayBeFinal(before check.Event) bool {
	return r.mayBeSkipped() || r.mayBeAcked(before, Gap, Accept, Reject) || r.mayBeExhausted(before)
}

// lockedDuring reports whether the member that received delivery d certainly still held the
// record's lock when request q was served.
func (r *record) lockedDuring(d delivery, q *Request) bool {
	if !d.sameTerm(q) || d.Session.OpenUntil < q.Return {
		return false
	}
	expiry := d.Sent.Plus(r.view.settings.Lock)
	for _, a := range r.acks {
		switch {
		case a.Request == q || a.Member != d.Member || a.Call > q.Return || a.Return < d.Call:
		// the ack was sent in d's own fetch request, so it was applied before d
		case a.Call == d.Call && a.Outcome == check.OK:
		case a.kind != Renew:
			return false
		case a.Outcome == check.OK && a.sameTerm(q) && a.Received < expiry:
			expiry = max(expiry, a.Sent.Plus(r.view.settings.Lock))
		}
	}
	return q.Received < expiry
}

// heldBy reports whether the sender of q certainly held the record when q was served.
func (r *record) heldBy(q *Request) bool {
	return slices.ContainsFunc(r.deliveries, func(d delivery) bool {
		return d.Member == q.Member && d.Return < q.Call && r.lockedDuring(d, q)
	})
}

// wasAcked reports whether an acknowledgement of a type certainly took effect.
func (r *record) wasAcked(kind AckType) bool {
	return slices.ContainsFunc(r.acks, func(a ack) bool {
		return a.kind == kind && a.Outcome == check.OK && r.heldBy(a.Request)
	})
}

// countAt returns a lower bound of the delivery count when a confirmed acknowledgement was applied.
func (r *record) countAt(a ack) int16 {
	count := int16(1)
	for _, d := range r.deliveries {
		if d.sameTerm(a.Request) && d.Return < a.Call {
			count = max(count, d.Count)
		}
	}
	return count
}

// follows reports whether the leader certainly made delivery d after applying the confirmed
// acknowledgement.
func (r *record) follows(d delivery, a ack) bool {
	if a.Outcome != check.OK {
		return false
	}
	if d.sameTerm(a.Request) {
		return d.Call > a.Return || d.Count > r.countAt(a) && r.heldBy(a.Request)
	}
	return d.Call > a.Return
}
