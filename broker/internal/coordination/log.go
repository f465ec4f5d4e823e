package coordination

import (
	"errors"

	"odradek/core/batch"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/replica/partitions"
	"odradek/replica/storage"
)

// coordinatorLog adapts a hosted partition to coordinators.Log.
type coordinatorLog struct {
	*partitions.Hosted
	router *Router
}

// journalBatchBytesMax is safely below the size of the largest journal entry, 32 MiB.
const journalBatchBytesMax = 31 << 20

// BatchBytesMax implements coordinators.Log. It includes the limits of the storage: a coordinator
// would retry a batch above them forever, although it could divide or avoid it.
func (l coordinatorLog) BatchBytesMax() int {
	return min(l.Rules.MaxMessageBytes, l.SegmentBytes, journalBatchBytesMax)
}

// LogEndOffset implements coordinators.Log.
func (l coordinatorLog) LogEndOffset() kafka.Offset { return l.Log.LogEndOffset() }

// EachBatch implements coordinators.Log.
func (l coordinatorLog) EachBatch(t *task.Task, fn func(batch.Batch) error) error {
	read := func(t *task.Task, from, upTo kafka.Offset, bytesMax int, minOne bool) (log.Range, error) {
		return l.router.replication.ReadVerified(t, l.Hosted, from, upTo, bytesMax, minOne)
	}
	err := storage.EachBatchRead(t, l.Log, read, l.Log.LogStartOffset(), l.Log.LogEndOffset(), fn)
	l.ReportReadError(err)
	return err
}

// AwaitSpace implements coordinators.Log.
func (l coordinatorLog) AwaitSpace(t *task.Task, bytes int) {
	// If the journal has failed, the append reports the error.
	_ = l.Log.AwaitReady(t, bytes, kafka.Never)
}

// Append implements coordinators.Log.
func (l coordinatorLog) Append(b batch.Batch) (code kafka.ErrorCode, congested bool) {
	if l.Retired || !l.Leads() {
		return kafka.ErrNotCoordinator, false
	}
	if b.IsTransactional() && !l.IsVerified(b) {
		return l.TransactionEndedCode(b.ProducerID(), b.ProducerEpoch()), false
	}
	_, code, err := l.Hosted.Append(b)
	switch {
	case errors.Is(err, journal.ErrCongested):
		return kafka.None, true
	case err != nil:
		l.Dir.Fail(err)
		return kafka.ErrCoordinatorNotAvailable, false
	}
	return code, false
}
