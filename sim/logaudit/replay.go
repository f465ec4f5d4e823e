package logaudit

import "odradek/core/kafka"

// replay is what a log's batches imply for its producers.
type replay struct {
	// completeFrom is Files.CompleteFrom. The log may remember earlier batches that the files lack.
	completeFrom kafka.Offset
	// producers is in the order of the first batches.
	producers []*producer
	byID      map[kafka.ProducerID]*producer
	// ended is in the order of the markers.
	ended []transaction
}

type producer struct {
	// last is the latest batch or marker.
	last *header
	// open is the first offset of the transaction without a marker, or NoOffset.
	open kafka.Offset
}

type transaction struct {
	first  kafka.Offset
	marker *header
}

func (f *Files) replay() *replay {
	r := &replay{completeFrom: f.CompleteFrom(), byID: map[kafka.ProducerID]*producer{}}
	for b := range f.batches() {
		f.Work++
		if b.producer >= 0 && b.kind != otherControl {
			r.apply(b)
		}
	}
	return r
}

func (r *replay) apply(b *header) {
	p := r.byID[b.producer]
	if p == nil {
		p = &producer{open: kafka.NoOffset}
		r.byID[b.producer] = p
		r.producers = append(r.producers, p)
	}
	p.last = b
	switch {
	case b.kind == transactional && p.open < 0:
		p.open = b.base
	case b.isMarker() && p.open >= 0:
		r.ended = append(r.ended, transaction{p.open, b})
		p.open = kafka.NoOffset
	}
}

func (h *header) isMarker() bool { return h.kind == commit || h.kind == abort }

// stableEnd returns the first offset of the oldest transaction without a marker below end, or end.
func (r *replay) stableEnd(end kafka.Offset) kafka.Offset {
	stable := end
	for _, p := range r.producers {
		if p.open >= 0 {
			stable = min(stable, p.open)
		}
	}
	for _, t := range r.ended {
		if t.marker.base >= end {
			stable = min(stable, t.first)
		}
	}
	return stable
}

// mayBegin reports whether a transaction may have begun at an offset, if the files show it from
// first on. first is NoOffset if they do not show it.
func (r *replay) mayBegin(at, first kafka.Offset) bool {
	wasRemoved := at >= 0 && at < r.completeFrom
	return at == first || (wasRemoved && (first < 0 || at < first))
}
