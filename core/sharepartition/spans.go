package sharepartition

import (
	"sort"

	"odradek/core/assert"
	"odradek/core/kafka"
)

// durability tracks whether a span's latest change is stored at the share coordinator.
type durability uint8

const (
	clean durability = iota
	dirty
	inWrite
)

// span is a Range plus the delivery state that is kept only in memory.
type span struct {
	Range
	// unit is the acquired range in which the records were first delivered. It corresponds to an
	// in-flight batch in Kafka.
	unit   Offsets
	holder *Holder
	// until is the expiry of the lock if the span is Acquired, or of the backoff if it is delayed.
	until      kafka.Instant
	delayed    bool
	rejected   bool
	durability durability
}

func (s *span) deliverable() bool {
	return s.State == Available && !s.delayed && s.durability == clean
}

// transition changes the span's state and marks it dirty.
func (s *span) transition(state State) {
	assert.That(!s.State.final(), "a finished record does not change")
	*s = span{Range: Range{s.Offsets, state, s.Deliveries}, unit: s.unit, durability: dirty}
}

// find returns the index of the first span that ends after offset.
func (p *Partition) find(offset kafka.Offset) int {
	return sort.Search(len(p.spans), func(i int) bool { return p.spans[i].End > offset })
}

// extend advances the end offset to end, and adds the new offsets as a never-delivered span.
func (p *Partition) extend(end kafka.Offset) {
	if end > p.end {
		p.spans = append(p.spans, span{Range: Range{Offsets: Offsets{p.end, end}}})
		p.end = end
	}
}

// update calls change on each span within o, splitting spans at the bounds of o. change may lower
// the span's End to handle only a prefix, and is then called again for the remainder.
//
// An edit is any number of update calls in ascending offset order, followed by commit. An edit
// copies the span list once, however many spans it splits.
func (p *Partition) update(o Offsets, change func(*span)) {
	for p.cursor < len(p.spans) && p.spans[p.cursor].First < o.End {
		rest := &p.spans[p.cursor]
		p.edited = append(p.edited, *rest)
		part := &p.edited[len(p.edited)-1]
		if part.First < o.First {
			part.End = min(part.End, o.First)
		} else {
			part.End = min(part.End, o.End)
			change(part)
		}
		assert.That(part.First < part.End, "no span is empty")
		if rest.First = part.End; rest.First == rest.End {
			p.cursor++
		}
	}
}

// commit applies the preceding update calls, merges neighbouring spans that are equal, and
// recomputes the summary. It must also be called after modifying p.spans directly.
func (p *Partition) commit() {
	if len(p.edited) > 0 {
		p.spans, p.edited = append(p.edited, p.spans[p.cursor:]...), p.spans[:0]
		p.cursor = 0
	}
	kept, next := 0, p.start
	for i := range p.spans {
		s := &p.spans[i]
		assert.That(s.First == next, "spans are contiguous")
		if next = s.End; kept > 0 && p.spans[kept-1].mergesWith(s) {
			p.spans[kept-1].End = s.End
			continue
		}
		if kept != i {
			p.spans[kept] = *s
		}
		kept++
	}
	assert.That(next == p.end, "spans reach the end offset")
	p.spans = p.spans[:kept]
	p.summarize()
}

func (s *span) mergesWith(o *span) bool {
	return s.State == o.State && s.Deliveries == o.Deliveries && s.durability == o.durability &&
		(s.State.final() || s.unit == o.unit && s.holder == o.holder && s.until == o.until &&
			s.delayed == o.delayed && s.rejected == o.rejected)
}

func (p *Partition) summarize() {
	n := len(p.spans)
	p.summary = summary{counts: Counts{Ranges: int64(n)}, weight: int64(n), deadline: kafka.Never,
		firstAvailable: n, firstRetry: n}
	for i := range p.spans {
		s := &p.spans[i]
		p.dirty = p.dirty || s.durability == dirty
		switch {
		case s.State.final():
			p.counts.Finished += s.Len()
			continue
		case s.State == Archiving:
			p.counts.Archiving += s.Len()
		case s.State == Acquired:
			p.counts.Acquired += s.Len()
			p.deadline = min(p.deadline, s.until)
		case s.delayed:
			p.counts.Delayed += s.Len()
			p.deadline = min(p.deadline, s.until)
		case s.deliverable():
			if p.firstAvailable = min(p.firstAvailable, i); s.Deliveries > 0 {
				p.firstRetry = min(p.firstRetry, i)
			}
		}
		if s.Deliveries > 0 {
			p.weight += s.Len() - 1
		}
	}
}
