package fetch

import (
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/replica/salvage"
)

// A peer broker fetches with replication.RepairReplicaID and its broker epoch in order to repair
// its own replica or to verify this broker's. The peer may read up to the log end offset, because
// the high watermark of a replica outside the ISR can be arbitrarily old. If the open log cannot
// serve the offset, the batches come from the files of an offline or stray log, and the response
// has a high watermark of -1.

// readForRepair fills an entry's outcome for a repair fetch.
func (p *partition) readForRepair(t *task.Task, e *fetchEntry, limits fetchLimits) {
	limits.committed = false
	valid := p.validate(e, limits)
	if valid && e.offset < p.Log.LogEndOffset() {
		if e.offset < p.Log.LocalStartOffset() {
			p.awaitRemote(t, e, limits)
			return
		}
		p.readVerified(t, e, limits, true, nil)
		if e.outcome.code == kafka.None {
			return
		}
	}
	sources := p.handler.store.StraysOf(t, e.id)
	if p.Log.Failed() != nil && p.Dir.Failed() == nil {
		sources = append(sources, salvage.Files{Disk: p.Dir.Disk, Dir: p.Log.Dir()})
	}
	for _, files := range sources {
		found, err := files.Read(t, e.offset, min(int64(e.bytesMax), limits.bytesLeft))
		if err != nil {
			continue
		}
		if best := e.outcome.records; best.Length == 0 || found.BaseOffset < best.BaseOffset {
			e.outcome.drop()
			e.outcome = failedFetch(kafka.None)
			e.outcome.records = found
			e.outcome.complete = true
			e.outcome.pin()
		}
		_ = found.File.Close() // the file is read-only
	}
}
