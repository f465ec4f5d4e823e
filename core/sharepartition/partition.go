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
	// During an edit, edited collects the output and cursor indexes the next input span. See update.
	edited []span
	cursor int
	summary

	// storedEnd is the highest end of any stored range.
	storedEnd kafka.Offset
	write     Write
	writing   bool
}

// summary is derived from the spans after each edit.
type summary struct {
	counts Counts
	// weight is the most spans that the list could have after acknowledgements split it.
	// Config.RangesMax limits it.
	weight   int64
	deadline kafka.Instant
	// firstAvailable and firstRetry index the first deliverable span, and the first such span that
	// was delivered before. They are len(spans) if there is none.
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
			s.durability = dirty // Kafka stores the start offset one write late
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

// Idle reports whether the partition could be reloaded from its stored state without any effect.
func (p *Partition) Idle() bool {
	return p.deadline == kafka.Never && p.counts.Archiving == 0 && !p.dirty && !p.writing
}
