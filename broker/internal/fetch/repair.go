package fetch

import (
	"odradek/broker/internal/salvage"
	"odradek/core/kafka"
	"odradek/core/task"
)

// A broker that repairs its replica, or verifies this one, sends its broker epoch with
// replication.RepairReplicaID. It may read up to the log end offset, because the high watermark of
// a replica outside the ISR can be arbitrarily old. If the log cannot return the offset, the
// batches come from the files of an offline log or a stray, and the high watermark is -1.

// readForRepair fills the outcome of an entry of such a fetch.
func (h *partition) readForRepair(t *task.Task, e *fetchEntry, limits fetchLimits) {
	limits.committed = false
	if h.validate(e, limits) && e.offset < h.Log.LogEndOffset() {
		if h.readVerified(t, e, limits, true); e.outcome.code == kafka.None {
			return
		}
	}
	sources := h.handler.store.StraysOf(t, e.id)
	if h.Log.Failed() != nil && h.Dir.Failed() == nil {
		sources = append(sources, salvage.Files{Disk: h.Dir.Disk, Dir: h.Log.Dir()})
	}
	for _, files := range sources {
		found, err := files.Read(t, e.offset, min(int64(e.bytesMax), limits.bytesLeft))
		if err != nil {
			continue
		}
		if best := e.outcome.records; best.Length == 0 || found.BaseOffset < best.BaseOffset {
			e.outcome.drop()
			e.outcome = failedFetch(kafka.None)
			e.outcome.records, e.outcome.complete = found, true
			e.outcome.pin()
		}
		_ = found.File.Close() // it was only read
	}
}
