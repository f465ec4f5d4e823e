package partitions

import (
	"slices"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

// markerBatchesMax limits the batches that Markers inspects.
const markerBatchesMax = 10_000

// markerCount is a result of Markers. The log below an offset does not change within an epoch.
type markerCount struct {
	epoch kafka.LeaderEpoch
	end   kafka.Offset
	count int64
}

// Markers returns unread.Log.Markers for the high watermark end. It reads batch headers backwards
// until it finds a record, usually just one header. ok is false if a read fails, or if the search
// reaches remote storage. The result is cached, so that an idle partition costs no I/O.
func (h *Hosted) Markers(t *task.Task, end kafka.Offset) (count int64, ok bool) {
	epoch := h.Epoch()
	if h.markers.epoch == epoch && h.markers.end == end {
		return h.markers.count, true
	}
	from := end
	for n := 0; n < markerBatchesMax && from > h.Log.FlushedStartOffset(); n++ {
		base, hasRecord, err := h.inspectBatch(t, from-1)
		if err != nil {
			return 0, false
		}
		if hasRecord {
			break
		}
		from = base
		t.Pace(1)
	}
	h.markers = markerCount{epoch: epoch, end: end, count: int64(end - from)}
	return int64(end - from), true
}

// inspectBatch returns the base offset of the batch that contains offset, and whether it has a
// record that is neither a marker nor aborted.
func (h *Hosted) inspectBatch(
	t *task.Task, offset kafka.Offset,
) (base kafka.Offset, hasRecord bool, err error) {
	if h.Retired {
		return 0, false, log.ErrInterrupted
	}
	r, err := h.Log.ReadCold(t, offset, h.Log.LogEndOffset(), 0, true)
	if err != nil || r.Length == 0 || r.BaseOffset > offset {
		return offset, false, err // without an error, the offset was compacted or deleted
	}
	r.Length = batch.HeaderSize
	data, err := r.ReadAll(t)
	if err != nil || len(data) < batch.HeaderSize || h.Retired {
		return 0, false, log.ErrInterrupted
	}
	header := batch.Batch(data)
	if header.IsControl() || header.RecordCount() == 0 {
		return r.BaseOffset, false, nil
	}
	if !header.IsTransactional() {
		return r.BaseOffset, true, nil
	}
	aborted, err := h.Log.AbortedTransactions(t, nil, r.BaseOffset, r.BaseOffset+1)
	isAborted := slices.ContainsFunc(aborted,
		func(a log.AbortedTransaction) bool { return a.ProducerID == header.ProducerID() })
	return r.BaseOffset, !isAborted, err
}
