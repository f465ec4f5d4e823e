package gateway

import "time"

// Producer writes records with acks=all, in order and without duplicates.
type Producer interface {
	// Send copies a record and sends it in the background, beginning a transaction if necessary.
	// It blocks while the buffer is full. A failure is reported by the next Commit.
	Send(p TopicPartition, r Record)
	// Flush waits for the records sent since the last Commit, and returns their end offsets, as in
	// CommitResult.Ends. After a failure it returns nil, and the next Commit reports the failure.
	Flush() []Offset
	// ID returns the producer ID of the open transaction, or else of the next one.
	ID() (int64, error)
	// Commit waits for the records sent since the last Commit, then commits the offsets for the
	// generation's group. A transactional producer commits both atomically. There may be no
	// records, or no offsets; without offsets the generation is not checked.
	//
	// After any outcome but Committed, close the producer and create another. For a transactional ID
	// this also commits or aborts a transaction with an Unknown outcome, and FetchOffsets then shows
	// which happened.
	Commit(generation Generation, offsets []Offset) CommitResult
	// Close drops unsent records and makes one brief attempt to abort an open transaction.
	Close()
}

// ProducerConfig configures a Producer.
type ProducerConfig struct {
	// TransactionalID is empty for a producer that is only idempotent. The records of such a
	// producer may be visible whatever the outcome of Commit is.
	TransactionalID string
	// Timeout is the transaction timeout. It also bounds how long each call blocks, with or
	// without transactions. It is required.
	Timeout time.Duration
	// BufferBytes, if not zero, lowers the bound on the memory of unacknowledged records.
	BufferBytes int
	// Batching, if set, returns the batch limits of a topic. Send calls it for a topic's first record,
	// and for each record of a strict topic. It also makes Commit report rejected records with an
	// error that wraps a *Rejection.
	Batching func(topic string) Batching
}

// CommitResult is the result of Producer.Commit.
type CommitResult struct {
	Outcome Outcome
	// Err is the cause of any outcome but Committed. If it is not Retriable, a new producer would
	// fail in the same way. The cause of Fenced is retriable, except for ErrInstanceFenced.
	Err error
	// Ends is set if the outcome is Committed. For each partition written since the previous Commit,
	// it holds the offset after the last record, not counting the transaction marker. It is sorted by
	// partition.
	Ends []Offset
	// Ranges is set if the outcome is Committed. It holds the offsets of the records written since the
	// previous Commit. A partition's ranges are in the order of sending, and adjacent ones need not be
	// merged.
	Ranges []Range
}

// Range is the offsets from Start up to, but not including, End.
type Range struct {
	TopicPartition
	Start, End int64
}

// AppendOffset adds offset to ranges. It extends the last range if offset directly follows it in
// the same partition, and otherwise appends a new range.
func AppendOffset(ranges []Range, p TopicPartition, offset int64) []Range {
	if i := len(ranges) - 1; i >= 0 && ranges[i].End == offset && ranges[i].TopicPartition == p {
		ranges[i].End++
		return ranges
	}
	return append(ranges, Range{p, offset, offset + 1})
}

// Outcome is the result of a commit attempt.
type Outcome int

const (
	// Unknown means that the commit was requested, and may have taken effect or may yet do so.
	Unknown Outcome = iota
	// Committed means that the records and offsets are durable.
	Committed
	// Aborted means that the transaction will never commit.
	Aborted
	// Fenced is like Aborted, and the cause is a stale generation or producer epoch.
	Fenced
)

// String returns the outcome's name in lower case.
func (o Outcome) String() string {
	return [...]string{"unknown", "committed", "aborted", "fenced"}[o]
}
