package coordinators

import (
	"time"

	"odradek/core/base/budget"
	"odradek/core/batch"
	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/replica"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Options configures a Coordinator.
type Options struct {
	// Topic and Partition name the partition in traces.
	Topic     string
	Partition kafka.Partition
	Log       Log
	// NewMachine returns an empty state machine. It is called for every load of the log.
	NewMachine func(c *Coordinator) coordinator.Machine
	// Compression is the codec of the appended batches.
	Compression batch.Codec
	// WriteTimeout limits how long records may take to become durable. The request then fails,
	// although its records may still become durable.
	WriteTimeout time.Duration
	// Budget counts the state machine's memory as BudgetKind. It may be nil.
	Budget     *budget.Budget
	BudgetKind budget.Kind
}

// budgeted is a state machine that counts its memory. It receives its account before loading, and
// the runtime closes the account when it discards the machine.
type budgeted interface{ UseBudget(*budget.Account) }

// keyed is a state machine whose requests may be reordered if their keys differ.
type keyed interface{ KeyOf(kmsg.Request) string }

// Log is the leader's view of a coordinator's partition.
type Log interface {
	// BatchBytesMax returns the topic's max.message.bytes, or a lower limit of the storage. Append
	// does not enforce max.message.bytes.
	BatchBytesMax() int
	// AwaitSpace waits until an append of the given size is likely to find space.
	AwaitSpace(t *task.Task, bytes int)
	// Append appends a batch without waiting. Nothing is appended if code is an error, or if congested
	// is true, which means that there is no space yet.
	Append(b batch.Batch) (code kafka.ErrorCode, congested bool)
	// EachBatch calls fn for each batch currently in the log, until fn returns an error.
	EachBatch(t *task.Task, fn func(batch.Batch) error) error
	// LogEndOffset returns the offset of the next record.
	LogEndOffset() kafka.Offset
	// HighWatermark returns the first offset that could still be lost.
	HighWatermark() kafka.Offset
	// AwaitHighWatermark notifies waiter when the high watermark reaches offset, which must be above
	// the current high watermark.
	AwaitHighWatermark(offset kafka.Offset, waiter replica.AckWaiter, tag int)
}
