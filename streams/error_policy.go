package streams

import (
	"time"

	"odradek/streams/internal/task"
)

// ErrorPolicy decides what happens when a record fails to decode or encode, has a timestamp outside
// 1970 to 2262, or makes a callback return an error or panic. The zero value stops the application
// with a [*RecordError]; after a restart, the same record is processed again.
//
// Under every policy, the record's store writes, timers, output and effect on stream time are
// rolled back. The rollback covers one record of one topic, so a failure after a repartition topic
// does not undo the steps before that topic. If a timer or a closed window fails, the policy
// applies to that timer or window, not to the record that advanced the time.
type ErrorPolicy struct {
	// Skip counts the failure and continues.
	Skip bool
	// DeadLetterTopic, if set, implies Skip and receives each failed record in the same transaction as
	// other output. A dead letter has the original key, value, timestamp and headers, followed by
	// [HeaderErrorTopic] and the related headers. For a timer, the dead letter has the timer's key,
	// and the timer's name as its value. For a closed window, it has the encoded result. A dead
	// letter that its topic would reject is changed; see [HeaderErrorTruncated].
	DeadLetterTopic string
	// RejectedOutput extends Skip and DeadLetterTopic to an input record whose output the broker
	// rejects, for example as too large. Without it, such a record stops the application, because a
	// misconfigured output topic may reject every record. A rejected changelog record always does.
	//
	// A broker also rejects a timestamp outside the topic's bounds, and a null key in a compacted
	// topic. With Config.AtLeastOnce, the input record's other output may already have been written.
	// A rejection that cannot be predicted from the topic's configs costs a few aborted transactions.
	RejectedOutput bool
	// RetryFor limits how long a record, timer, closed window or update is retried after errors that
	// are marked as [Transient]. The rest of the policy then applies to it. The time restarts when the
	// work succeeds or the task restarts. Zero retries forever, and a negative value never retries.
	// It does not apply to an outage of a schema registry, which is always retried.
	RetryFor time.Duration
}

// RecordError is the failure to process a record.
type RecordError struct {
	Topic     string
	Partition int32
	// Offset is -1 if a timer, a closed window or a coalesced update failed. Topic is then the
	// task's first input, and Err names the key.
	Offset int64
	Err    error
}

// Error names the record and the cause.
func (e *RecordError) Error() string { return (*task.Failure)(e).Error() }

// Unwrap returns the cause.
func (e *RecordError) Unwrap() error { return e.Err }
