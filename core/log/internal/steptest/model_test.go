package steptest

import (
	"bytes"
	"math"
	"slices"
	"strconv"

	"odradek/core/batch"
	"odradek/core/kafka"
)

// kind is the type of a record. Each has a letter, for the scripts of process.write.
type kind rune

const (
	plain         kind = 'p'
	idempotent    kind = 'i'
	transactional kind = 't'
	abort         kind = 'A'
	commit        kind = 'C'
)

// record is a batch with one record.
type record struct {
	kind     kind
	offset   kafka.Offset
	epoch    kafka.LeaderEpoch
	producer kafka.ProducerID
	// number is unique, and determines the key, the value and the sequence.
	number int
	// removable is set if compaction may remove the record, and removed once it durably has.
	removable, removed bool
	// expired is set if the producer's state may have expired since.
	expired bool
}

func (r *record) isMarker() bool { return r.kind == abort || r.kind == commit }
func (r *record) key() byte      { return byte(r.number % 3) }
func (r *record) value() []byte  { return bytes.Repeat([]byte(strconv.Itoa(1000+r.number)), 30) }

func (r *record) build() batch.Batch {
	const timestamp = wall - 1000
	var b batch.Batch
	switch r.kind {
	case abort:
		b = batch.BuildMarker(batch.Abort, batch.TransactionMarker{}, r.producer, 0, timestamp)
	case commit:
		b = batch.BuildMarker(batch.Commit, batch.TransactionMarker{}, r.producer, 0, timestamp)
	default:
		builder := batch.NewBuilder()
		if r.kind != plain {
			builder.Producer(r.producer, 0, kafka.Sequence(r.number))
		}
		if r.kind == transactional {
			builder.Transactional()
		}
		builder.Append(timestamp, []byte{r.key()}, r.value())
		b = builder.Build()
	}
	b.SetBaseOffset(r.offset)
	b.SetLeaderEpoch(r.epoch)
	return b
}

// history is what a log was given since its creation or reset.
type history struct {
	absent bool
	// records includes the deleted and the compacted ones.
	records []record
	// start, localStart and end are the offsets of the running log.
	start, localStart, end kafka.Offset
	// flushedStart and flushedEnd have been acknowledged. syncedEnd survives a power loss even under
	// the Background policy.
	flushedStart, flushedEnd, syncedEnd kafka.Offset
	// committed is the high watermark. No truncation goes below it.
	committed kafka.Offset
	// truncatingTo is the target of an unfinished truncation, or notTruncating.
	truncatingTo kafka.Offset
	// corrupt is the batch of corruptFile that awaits repair, or nil.
	corrupt     batch.Batch
	corruptFile string
}

const notTruncating = kafka.Offset(math.MaxInt64)

func emptyAt(offset kafka.Offset) *history {
	return &history{
		start: offset, localStart: offset, end: offset, flushedStart: offset, flushedEnd: offset,
		syncedEnd: offset, committed: offset, truncatingTo: notTruncating,
	}
}

func (h *history) clone() *history {
	clone := *h
	clone.records = slices.Clone(h.records)
	return &clone
}

// truncate removes the records from end on.
func (h *history) truncate(end kafka.Offset) {
	h.records = slices.DeleteFunc(h.records, func(r record) bool { return r.offset >= end })
	h.end = end
	h.flushedEnd = min(h.flushedEnd, end)
	h.syncedEnd = min(h.syncedEnd, end)
	h.committed = min(h.committed, end)
	h.truncatingTo = notTruncating
}

// commitPart advances the high watermark over a percentage of the local log, as far as that is
// flushed and not being truncated. It returns the end of that part.
func (h *history) commitPart(percent kafka.Offset) kafka.Offset {
	end := h.localStart + (h.end-h.localStart)*percent/100
	end = min(end, h.flushedEnd, h.truncatingTo)
	h.committed = max(h.committed, end)
	return end
}

func (h *history) deleteBefore(offset kafka.Offset) {
	h.start = max(h.start, offset)
	h.localStart = max(h.localStart, offset)
}

// markerOf returns the marker that ends a transactional record, or nil. Each transaction has its
// own producer.
func (h *history) markerOf(r *record) *record {
	for i := range h.records {
		if m := &h.records[i]; m.isMarker() && m.producer == r.producer {
			return m
		}
	}
	return nil
}

func (h *history) isAborted(r *record) bool {
	marker := h.markerOf(r)
	return r.kind == transactional && marker != nil && marker.kind == abort
}

// firstOpen returns the first record of a transaction without a marker below end, or nil.
func (h *history) firstOpen(end kafka.Offset) *record {
	for i := range h.records {
		r := &h.records[i]
		if r.kind != transactional || r.offset < h.localStart || r.offset >= end {
			continue
		}
		if marker := h.markerOf(r); marker == nil || marker.offset >= end {
			return r
		}
	}
	return nil
}

// stableEnd returns the last stable offset for a high watermark.
func (h *history) stableEnd(highWatermark kafka.Offset) kafka.Offset {
	if r := h.firstOpen(highWatermark); r != nil {
		return r.offset
	}
	return highWatermark
}

// allowCompaction marks the records below end that are aborted or superseded.
func (h *history) allowCompaction(end kafka.Offset) {
	superseded := map[byte]bool{}
	for i := range slices.Backward(h.records) {
		r := &h.records[i]
		switch {
		case r.offset >= end || r.isMarker():
		case h.isAborted(r) || superseded[r.key()]:
			r.removable = true
		default:
			superseded[r.key()] = true
		}
	}
}

// model is the expected state of the log.
type model struct {
	*history
	// pending has the other states that an unfinished removal, creation or reset may leave.
	pending []*history
	// home is the index of the disk with the log. moving is set while the other may have it too.
	home   int
	moving bool
	// epoch and number are the last ones used.
	epoch  kafka.LeaderEpoch
	number int
}

func (m *model) clone() *model {
	clone := *m
	clone.history = m.history.clone()
	clone.pending = nil
	for _, h := range m.pending {
		clone.pending = append(clone.pending, h.clone())
	}
	return &clone
}

// become ends a removal, creation or reset.
func (m *model) become(h *history) {
	m.history = h
	m.pending = nil
}
