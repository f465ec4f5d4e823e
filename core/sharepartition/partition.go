package sharepartition

import "odradek/core/kafka"

// State is the delivery state of a record. The values are Kafka's.
type State int8

// The states of a record. Acknowledged and Archived are final.
const (
	Available State = iota
	Acquired
	Acknowledged
	Archiving
	Archived
)

func (s State) final() bool { return s == Acknowledged || s == Archived }

// Offsets is the interval [First, End).
type Offsets struct{ First, End kafka.Offset }

// Len returns the number of offsets.
func (o Offsets) Len() int64 { return int64(o.End - o.First) }

// Range is a run of records with the same state and delivery count.
type Range struct {
	Offsets
	State      State
	Deliveries int16
}

// Holder identifies the owner of a lock. It is immutable.
type Holder struct {
	Member string
	// Session numbers the member's share sessions in ascending order. A new session inherits the locks
	// of its predecessor.
	Session uint64
}

// Counts summarizes the offsets from the start offset on.
type Counts struct {
	Acquired, Delayed, Archiving, Finished int64
	// Ranges is the number of spans.
	Ranges int64
}

// Partition is the delivery state of a share partition.
type Partition struct {
	// Config may be replaced between calls.
	Config *Config

	// start is the first offset that is not durably finished. Offsets >= end have never been
	// delivered.
	start, end kafka.Offset
	spans      []span
	// While spans are being edited, edited collects the new list, and cursor is the index of the next
	// span to copy from the old one. See update.
	edited []span
	cursor int
	summary

	// storedEnd is the highest end of any stored range.
	storedEnd kafka.Offset
	write     Write
	// requested is set from RequestWrite until the next write begins.
	writing, requested bool
}

// summary is derived from the spans after each edit.
type summary struct {
	counts Counts
	// weight is the number of spans that the list would have in the worst case, if acknowledgements
	// split every delivered, unfinished span into single records. Config.RangesMax limits it.
	weight   int64
	deadline kafka.Instant
	// firstAvailable is the index of the first deliverable span, and firstRetry of the first
	// deliverable span that was delivered before. Each is len(spans) if there is no such span.
	firstAvailable, firstRetry int
	dirty                      bool
}

// Load returns the partition for a stored state, whose ranges are in ascending order. Offsets that
// they omit are available. A backoff restarts from now.
func Load(c *Config, now kafka.Instant, start kafka.Offset, stored []Range) *Partition {
	p := &Partition{Config: c, start: start, end: start}
	for _, r := range stored {
		if r.First = max(r.First, p.end); r.First >= r.End {
			continue
		}
		p.extend(r.First)
		s := span{Range: r, unit: r.Offsets}
		switch {
		case r.State == Archiving:
			s.rejected = r.Deliveries < c.DeliveryLimit
		case !r.State.final():
			s.State = Available
			p.backOff(&s, now)
		case r.First == start:
			// Kafka may store a start offset that is already finished: write to advance it
			s.durability = dirty
		}
		p.spans, p.end = append(p.spans, s), r.End
	}
	p.storedEnd = p.end
	p.commit()
	return p
}

// InFlight returns the offsets from the start offset to the end offset.
func (p *Partition) InFlight() Offsets { return Offsets{p.start, p.end} }

// Counts returns the current counts.
func (p *Partition) Counts() Counts { return p.counts }

// Idle reports whether the partition has no locks, backoffs, pending dead letters or unstored
// changes. Discarding it and reloading it from its stored state would then lose nothing.
func (p *Partition) Idle() bool {
	return p.deadline == kafka.Never && p.counts.Archiving == 0 && !p.Dirty() && !p.writing
}
