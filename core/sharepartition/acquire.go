package sharepartition

import (
	"math"

	"odradek/core/kafka"
)

// Batch describes a record batch of the log.
type Batch struct {
	Offsets
	// Hidden is set if the batch must not be delivered: it is aborted or has no records.
	Hidden bool
}

// Fetch holds the parameters of an acquisition.
type Fetch struct {
	Holder *Holder
	// RecordsMax limits the records to acquire. Unless Strict is set, the acquisition may exceed it to
	// reach the end of a batch.
	RecordsMax int64
	Strict     bool
	// BatchSize is the preferred length of an acquired range. A range that reaches it ends at the next
	// batch boundary.
	BatchSize int64
}

// Wanted is the part of the log that an acquisition needs.
type Wanted struct {
	Offsets
	// Retry is set if the first record was delivered before.
	Retry bool
}

// Next returns the offsets to read from the log in order to acquire up to the given number of
// records. It returns false if the limits allow no acquisition.
func (p *Partition) Next(records int64) (Wanted, bool) {
	if records = min(records, p.locksLeft()); records <= 0 {
		return Wanted{}, false
	}
	i, fresh := p.firstAvailable, p.firstDeliveriesLeft()
	if fresh <= 0 {
		i = p.firstRetry
	}
	w := Wanted{Offsets: Offsets{p.end, p.end}}
	if i < len(p.spans) {
		s := &p.spans[i]
		w.First, w.Retry = s.First, s.Deliveries > 0
	}
	for ; i < len(p.spans) && records > 0; i++ {
		if s := &p.spans[i]; s.deliverable() {
			w.End = s.First + kafka.Offset(min(records, s.Len()))
			records -= s.Len()
		}
	}
	if more := min(records, fresh, p.windowLeft()); more > 0 {
		w.End = p.end + kafka.Offset(more)
	}
	return w, w.First < w.End
}

// locksLeft returns how many more records may be acquired.
func (p *Partition) locksLeft() int64 {
	if p.Config.Backoff == 0 {
		return math.MaxInt32
	}
	return p.Config.LocksMax - p.counts.Acquired
}

// windowLeft returns how far the end offset may advance.
func (p *Partition) windowLeft() int64 {
	if p.Config.Backoff > 0 {
		return math.MaxInt32
	}
	return p.Config.LocksMax - p.InFlight().Len()
}

// firstDeliveriesLeft returns how many never-delivered records may still be acquired without
// exceeding Config.RangesMax. The record at the start offset is always allowed, because the span
// list cannot shrink until that record is finished.
func (p *Partition) firstDeliveriesLeft() int64 {
	left := p.Config.RangesMax - p.weight
	if len(p.spans) > 0 && p.spans[0].deliverable() && p.spans[0].Deliveries == 0 {
		return max(left, 1)
	}
	return left
}

// acquisition is the state of one call of Acquire.
type acquisition struct {
	Fetch
	config *Config
	until  kafka.Instant
	ranges []Range
	// unit is the range in which the last acquired span was first delivered; see span.unit.
	unit Offsets
	// fresh is how many more never-delivered records may be acquired. isolated is how many more
	// records may be acquired if this acquisition redelivers records that have failed repeatedly (see
	// Config.isolation), and 0 otherwise.
	fresh, isolated int64
	done            bool
}

// Acquire locks available records and returns their ranges, reusing buffer. The caller first calls
// Next and reads the log: from is the first offset that Next returned, and batches are the
// consecutive batches read from that offset. Hidden batches and gaps between batches are archived.
func (p *Partition) Acquire(buffer []Range, now kafka.Instant, f Fetch, from kafka.Offset,
	batches []Batch) []Range {
	a := acquisition{Fetch: f, config: p.Config, until: now.Plus(p.Config.LockDuration),
		ranges: buffer[:0], fresh: p.firstDeliveriesLeft()}
	a.RecordsMax = min(a.RecordsMax, p.locksLeft())
	for _, b := range batches {
		if window := p.windowLeft(); window <= 0 || a.fresh <= 0 || a.isolated > 0 {
			b.End = min(b.End, p.end)
		} else if b.End > p.end {
			a.RecordsMax = min(a.RecordsMax, window)
		}
		if a.done || a.RecordsMax <= 0 || b.End <= from {
			break
		}
		p.extend(b.End)
		p.update(Offsets{from, b.First}, a.skip)
		if b.Hidden {
			p.update(b.Offsets, a.skip)
		} else {
			p.update(b.Offsets, a.take)
		}
		from = b.End
	}
	p.assignUnits(a.ranges)
	p.commit()
	return a.ranges
}

func (a *acquisition) skip(s *span) {
	if s.State == Available {
		s.transition(Archived)
		a.fresh--
	}
}

// take acquires as much of s as the limits allow. That uses up a delivery, even if the response is
// lost.
func (a *acquisition) take(s *span) {
	if a.done || !s.deliverable() || s.Deliveries == 0 && a.fresh <= 0 {
		return
	}
	isolation := a.config.isolation(s)
	if len(a.ranges) == 0 {
		a.isolated = isolation
	} else if isolation == 1 || (isolation > 0) != (a.isolated > 0) ||
		isolation > 0 && s.unit != a.unit {
		a.done = true
		return
	}
	n := s.Len()
	if a.Strict {
		n = min(n, a.RecordsMax)
	}
	if s.Deliveries == 0 {
		n = min(n, a.fresh)
		a.fresh -= n
	}
	if isolation > 0 {
		n = min(n, a.isolated)
		a.isolated -= n
	}
	a.RecordsMax -= n
	a.done = a.Strict && a.RecordsMax == 0 || isolation > 0 && a.isolated == 0
	s.End = s.First + kafka.Offset(n)
	s.State, s.Deliveries, s.holder, s.until = Acquired, s.Deliveries+1, a.Holder, a.until
	a.report(s)
}

// report adds an acquired span to the result.
func (a *acquisition) report(s *span) {
	if len(a.ranges) > 0 {
		last := &a.ranges[len(a.ranges)-1]
		full := s.Deliveries == 1 && !a.Strict && last.Len() >= a.BatchSize
		if last.End == s.First && last.Deliveries == s.Deliveries && a.unit == s.unit && !full {
			last.End = s.End
			return
		}
	}
	a.ranges, a.unit = append(a.ranges, s.Range), s.unit
}

// assignUnits records, in span.unit of each span that is being delivered for the first time, the
// acquired range that contains the span. It works on p.edited, so it must run before commit.
func (p *Partition) assignUnits(acquired []Range) {
	i := len(p.edited) - 1
	for k := len(acquired) - 1; k >= 0; k-- {
		for r := &acquired[k]; i >= 0 && p.edited[i].First >= r.First; i-- {
			if s := &p.edited[i]; s.First < r.End && r.Deliveries == 1 {
				s.unit = r.Offsets
			}
		}
	}
}

// AvailableBelow counts the records that SetLogStart would archive.
func (p *Partition) AvailableBelow(offset kafka.Offset) int64 {
	count := max(0, int64(offset-p.end))
	for i := 0; i < len(p.spans) && p.spans[i].First < offset; i++ {
		if s := &p.spans[i]; s.State == Available {
			count += int64(min(s.End, offset) - s.First)
		}
	}
	return count
}

// SetLogStart archives the available records below the log start offset. Acquired records stay with
// their holders.
func (p *Partition) SetLogStart(offset kafka.Offset) {
	if offset <= p.start {
		return
	}
	p.extend(offset)
	p.update(Offsets{p.start, offset}, new(acquisition).skip)
	p.commit()
}
