package fetch

import (
	"errors"
	"time"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/replica/tiering"
)

// Records below the local start offset come from the cache of package tiering. If they are not
// there yet, the partition counts as empty and wakes the fetch later, so the store never delays the
// fetch's other partitions. A failure is never OFFSET_OUT_OF_RANGE, which would reset the consumer.

// remoteRepairWait is how long a peer that repairs its replica waits for the store.
const remoteRepairWait = 5 * time.Second

// readRemote is the end of read for an offset below the local start offset.
func (p *partition) readRemote(e *fetchEntry, limits fetchLimits, atLeastOne bool) {
	upTo := limits.end(p)
	r, err := p.handler.tiering.Read(p.Hosted, tiering.Query{Offset: e.offset, UpTo: upTo,
		BytesMax: int(min(int64(e.bytesMax), limits.bytesLeft)), AtLeastOne: atLeastOne})
	e.outcome.pending = errors.Is(err, tiering.ErrPending)
	if e.outcome.pending {
		return
	}
	if err != nil {
		e.outcome = failedFetch(kafka.ErrKafkaStorageError)
		return
	}
	e.outcome.setRecords(r.Range, upTo, e.bytesMax, limits)
	e.outcome.copied = r.Copied
	e.outcome.complete = e.outcome.complete || r.Length > 0
	e.outcome.pin() // a read of the next partition may evict the file
	for _, a := range r.Aborted {
		if limits.committed {
			e.outcome.aborted = append(e.outcome.aborted,
				wire.AbortedTransaction{ProducerID: a.ProducerID, FirstOffset: a.FirstOffset})
		}
	}
}

// awaitRemote reads remote records for a repair, whose request has only this partition.
func (p *partition) awaitRemote(t *task.Task, e *fetchEntry, limits fetchLimits) {
	r, err := p.handler.tiering.ReadBytes(t, p.Hosted, e.offset,
		int(min(int64(e.bytesMax), limits.bytesLeft, copiedBytesMax)), t.Now().Plus(remoteRepairWait))
	if err != nil {
		e.outcome = failedFetch(kafka.ErrKafkaStorageError)
		return
	}
	e.outcome.records = r.Range
	e.outcome.copied = r.Copied
	e.outcome.complete = true
}

// awaitsRemote reports whether an entry waits for a download.
func (f *fetch) awaitsRemote() bool {
	for i := range f.entries {
		if f.entries[i].outcome.pending {
			return true
		}
	}
	return false
}

// extendRemoteWait makes a fetch that awaits a download wait for at least remote.fetch.max.wait.ms,
// so that a client without a wait time of its own does not spin.
func (f *fetch) extendRemoteWait() {
	wait := kafka.Milliseconds(f.handler.Node.Remote.FetchWaitMs)
	f.poll.extend(f.poll.began.Plus(wait))
}
