package share

import (
	"fmt"
	"slices"
	"time"

	"odradek/broker/internal/coordination"
	"odradek/broker/internal/dial"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/shard"
	"odradek/core/stats"
	"odradek/core/task"
	"odradek/replica/partitions"
	"odradek/replica/tiering"
)

const (
	// targetBatchBytesMax limits a batch of several dead letters.
	targetBatchBytesMax = 512 << 10
	// deadLetterWritesMax bounds a shard's memory: each write holds a source batch and a target batch.
	deadLetterWritesMax = 16
)

// DeadLetterCause is the reason why a record is dead-lettered.
type DeadLetterCause int8

// Values of DeadLetterCause.
const (
	CauseRejected DeadLetterCause = iota
	CauseDeliveryLimit
)

// DeadLetterRange is the offsets [First, Last], each of which gets a dead letter.
type DeadLetterRange struct {
	First, Last   kafka.Offset
	DeliveryCount int16
	Cause         DeadLetterCause
}

// DeadLetterRequest describes the dead letters of one share partition.
type DeadLetterRequest struct {
	// Topic and CopyRecord are the group's errors.deadletterqueue.* settings.
	Group, Topic string
	CopyRecord   bool
	// Ranges are ascending and disjoint.
	Ranges []DeadLetterRange
}

// DeadLetterAppender is the part of produce.Handler that a DeadLetterWriter uses.
type DeadLetterAppender interface {
	AppendOwn(t *task.Task, id kafka.TopicPartition, b batch.Batch,
		timeout time.Duration) kafka.ErrorCode
}

// DeadLetterDependencies are the components that a DeadLetterWriter uses.
type DeadLetterDependencies struct {
	Produce     DeadLetterAppender
	Replication coordination.Reader
	Dialer      dial.Brokers
	Cluster     coordination.Controller
	Tiering     *tiering.Manager
}

// DeadLetterWriter writes the dead letters of the partitions that a shard leads. Source: KIP-1191.
//
// A dead letter has six __dlq.errors.* headers that identify the record and the cause, and
// optionally a copy of its key, value and headers. The copy is omitted if the record has left the
// log or does not fit the target's max.message.bytes. The target partition is the source partition
// modulo the target's partition count. The timestamp is the time of writing.
//
// Invariants: an offset is reported as written only after an acks=all acknowledgement, so retries
// can duplicate a dead letter but not lose it. No client's ACLs apply, so the writer uses only
// topics that have the configured prefix and have opted in.
type DeadLetterWriter struct {
	*shard.Context
	produce     DeadLetterAppender
	replication coordination.Reader
	cluster     coordination.Controller
	tiering     *tiering.Manager
	remote      dial.Channel[outgoing, produceResult]

	// writes limits the writes in progress.
	writes task.Semaphore
	// written counts acknowledged dead letters, and uncopied counts those written without the
	// requested copy. failures counts failed writes.
	written, uncopied, failures int64
}

// NewDeadLetterWriter returns the DeadLetterWriter of a shard.
func NewDeadLetterWriter(ctx *shard.Context, d DeadLetterDependencies) *DeadLetterWriter {
	w := &DeadLetterWriter{Context: ctx, produce: d.Produce, replication: d.Replication,
		cluster: d.Cluster, tiering: d.Tiering, remote: dial.NewChannel(ctx, d.Dialer, produceProtocol())}
	w.writes.SetLimit(w.World.Limit("concurrent dead-letter writes", 1, deadLetterWritesMax))
	return w
}

// Write writes dead letters and waits for their acknowledgement. It must run on the source's shard.
// When it returns, every requested offset below end has a dead letter. On failure it logs and
// returns the error, and the caller must retry the remaining offsets after a delay.
func (w *DeadLetterWriter) Write(t *task.Task, source *partitions.Hosted, q DeadLetterRequest) (
	end kafka.Offset, err error) {
	if len(q.Ranges) == 0 {
		return 0, nil
	}
	q.Ranges = slices.Clone(q.Ranges) // clone, because a worker thread may read the ranges
	w.writes.Acquire(t, "other dead letters")
	defer w.writes.Release()
	if end, err = w.write(t, source, &q); err != nil && source.Leads() && !w.Stopping {
		w.failures++
		w.World.Log.Warn("failed to write dead letters; retrying", source.LogAttrs("group", q.Group,
			"offset", end, "dead_letter_topic", q.Topic, "error", err, "remedy", deadLetterRemedy(err))...)
	}
	return end, err
}

func (w *DeadLetterWriter) write(
	t *task.Task, source *partitions.Hosted, q *DeadLetterRequest,
) (kafka.Offset, error) {
	at := rangeCursor{q.Ranges, q.Ranges[0].First}
	to, err := w.resolve(t, q.Topic, source.Partition.Partition)
	if err != nil {
		return at.next, err
	}
	goal, limit := w.World.Limit("bytes of a dead-letter batch", 300, targetBatchBytesMax), to.bytesMax
	for !at.done() {
		e := &deadLetterEncoder{rangeCursor: at, builder: batch.NewBuilder(), now: w.World.Clock.Wall(),
			group: q.Group, topic: source.Topic, partition: source.Partition.Partition,
			bytesGoal: min(goal, limit), bytesMax: limit}
		if !q.CopyRecord {
			e.addUncopied(endOfLog)
		} else if err := w.copyRecords(t, source, e); err != nil {
			return at.next, fmt.Errorf("%w at offset %d: %w", errSourceUnreadable, e.next, err)
		}
		b := e.build()
		code := w.send(t, to.partition, b)
		// Even a batch below max.message.bytes can be too large: recompression may enlarge it, or it may
		// exceed the segment size or the journal's limit.
		tooLarge := code == kafka.ErrMessageTooLarge || code == kafka.ErrRecordListTooLarge
		switch {
		case code == kafka.None:
			at, limit = e.rangeCursor, to.bytesMax
			w.count(source, q, e)
		case tooLarge && e.builder.Count() > 1:
			goal = len(b) / 2
		case tooLarge && e.uncopied == 0:
			limit = 0 // retry without the copy
		default:
			return at.next, fmt.Errorf("produce to %s-%d: %w", q.Topic, to.partition.Partition, code)
		}
	}
	return at.next, nil
}

// count records an acknowledged batch.
func (w *DeadLetterWriter) count(
	source *partitions.Hosted, q *DeadLetterRequest, e *deadLetterEncoder,
) {
	if w.written += int64(e.builder.Count()); q.CopyRecord {
		w.uncopied += int64(e.uncopied)
	}
	if e.oversized > 0 {
		w.World.Log.Warn("record is too large to copy into its dead letter", source.LogAttrs(
			"group", q.Group, "dead_letter_topic", q.Topic,
			"remedy", deadLetterRemedy(kafka.ErrMessageTooLarge))...)
	}
}

// AddMetrics adds the shard's counters, once dead letters are in use.
func (w *DeadLetterWriter) AddMetrics(into *stats.Snapshot) {
	if w.written+w.failures > 0 {
		into.Add(w.written, "odradek_dead_letters_written_total")
		into.Add(w.uncopied, "odradek_dead_letters_without_copy_total")
		into.Add(w.failures, "odradek_dead_letter_write_errors_total")
	}
}
