package share

import (
	"errors"
	"slices"
	"time"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/replica/partitions"
)

// sourceBytesMax limits a read from the source log, unless a single batch is larger. Such a batch
// is decoded on a worker thread. So is any compressed batch, because its decoded size is unknown.
const sourceBytesMax = 64 << 10

// remoteWait is how long a write waits for remote storage before it fails and is retried.
const remoteWait = 2 * time.Second

// copyRecords fills e's batch with dead letters that include copies of the source records. A
// corrupt source batch is an error, rather than a dead letter without a copy, because it may still
// be repaired from another replica.
func (w *DeadLetterWriter) copyRecords(
	t *task.Task, source *partitions.Hosted, e *deadLetterEncoder,
) error {
	codecs := new(batch.Codecs)
	for ; e.wants(endOfLog); t.Yield() {
		switch {
		case source.Retired || !source.Leads():
			return kafka.ErrNotLeaderOrFollower
		case e.next < source.Log.LogStartOffset():
			e.addUncopied(source.Log.LogStartOffset())
			continue
		case e.next >= source.Log.LogEndOffset(): // lost in an unclean leader election
			e.addUncopied(endOfLog)
			continue
		}
		batches, err := w.read(t, source, e.next)
		if err == nil {
			err = w.decode(t, e, batches, codecs)
		}
		if err != nil && e.next >= source.Log.LogStartOffset() {
			return err
		}
	}
	return nil
}

// read returns at least one batch, starting with the first that ends at or after offset.
func (w *DeadLetterWriter) read(t *task.Task, source *partitions.Hosted, offset kafka.Offset) (
	batches []batch.Batch, err error) {
	bytes, err := w.readBytes(t, source, offset)
	for err == nil && len(bytes) > 0 {
		var b batch.Batch
		b, bytes, err = batch.Next(bytes)
		batches = append(batches, b)
	}
	if err == nil && (len(batches) == 0 || batches[0].LastOffset() < offset) {
		err = kafka.ErrOffsetOutOfRange // the log was truncated during the read
	}
	return batches, err
}

// readBytes reads from the local log or from remote storage.
func (w *DeadLetterWriter) readBytes(t *task.Task, source *partitions.Hosted, offset kafka.Offset) (
	[]byte, error) {
	found, err := w.replication.ReadVerified(t, source, offset, source.Log.LogEndOffset(),
		sourceBytesMax, true)
	switch {
	case errors.Is(err, log.ErrOffloaded):
		remote, err := w.tiering.ReadBytes(t, source, offset, sourceBytesMax, t.Now().Plus(remoteWait))
		return remote.Copied, err
	case err != nil:
		source.ReportReadError(err)
		return nil, err
	case found.Length == 0:
		return nil, nil
	}
	return found.ReadAll(t)
}

// decode verifies the batches that the encoder needs and passes them to it.
func (w *DeadLetterWriter) decode(t *task.Task, e *deadLetterEncoder, batches []batch.Batch,
	codecs *batch.Codecs) error {
	var err error
	work := func() {
		for _, b := range batches {
			if !e.wants(b.NextOffset()) {
				continue
			}
			if err = b.Check(); err != nil {
				return
			}
			e.addBatch(b, codecs)
		}
	}
	if slices.ContainsFunc(batches, func(b batch.Batch) bool {
		return len(b) > sourceBytesMax || b.Codec() != batch.Uncompressed
	}) {
		w.World.OnWorker(t, work)
	} else {
		work()
	}
	return err
}
