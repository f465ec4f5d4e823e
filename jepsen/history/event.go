package history

import (
	"fmt"
	"time"
	"unicode/utf8"

	"odradek/jepsen/check"
)

// Version is the version of the format that this package writes, and the newest that it reads.
const Version = 1

// Type is the kind of an event.
type Type string

// An operation is an Invoke event, followed by at most one of OK, Fail and Info.
const (
	// Invoke is recorded before the first attempt is sent.
	Invoke Type = "invoke"
	// OK means that the operation took effect.
	OK Type = "ok"
	// Fail means that the operation certainly had no effect, and never will.
	Fail Type = "fail"
	// Info means that the outcome is unknown, as it is for an operation that never completes.
	Info Type = "info"
	// Fault starts a fault, which Text describes. Process names its target.
	Fault Type = "fault"
	// Heal ends the fault with the same ID.
	Heal Type = "heal"
	// Topic declares the Rules of a topic, or of all topics if it names none. With Start, it also
	// declares that the records of Partition below that offset precede the history. A declaration
	// applies to the whole history, wherever it appears, and adds to the other declarations.
	Topic Type = "topic"
	// Incomplete means that the recorder missed something, for the reason in Text. The history
	// cannot pass.
	Incomplete Type = "incomplete"
	// Header is the first line. Writer writes it.
	Header Type = "header"
	// Footer is the last line. Writer writes it.
	Footer Type = "footer"
)

// Func is the kind of an operation.
type Func string

// The operations. Each concerns one partition, except for Commit, Abort and DeleteTopic.
const (
	// Send appends Values as one batch. OK has the Offset of the first, if known.
	Send Func = "send"
	// Poll reads from Offset, if known. OK has Records, none below Offset, and optionally Start and
	// End. A poll may stop early.
	Poll Func = "poll"
	// Scan reads the whole partition from its current leader, usually as the final read. OK has
	// Records, and optionally Start, End and Stable. With Offset, it reads from there to the end.
	Scan Func = "scan"
	// Offsets reads the partition's bounds. OK has Start, End or both.
	Offsets Func = "offsets"
	// DeleteRecords deletes the records below Offset, or all if it is nil. OK may have Start.
	DeleteRecords Func = "delete-records"
	// DeleteTopic deletes Topic.
	DeleteTopic Func = "delete-topic"
	// Commit commits Txn. A transaction without a Commit that may have succeeded is not committed.
	Commit Func = "commit"
	// Abort aborts Txn.
	Abort Func = "abort"
)

// Acks is the acknowledgement that a send requests. The zero value means AcksAll.
type Acks string

// The values of the producer setting acks.
const (
	AcksAll    Acks = "all"
	AcksLeader Acks = "1"
	AcksNone   Acks = "0"
)

// AcksOf converts the acks field of a Produce request.
func AcksOf(acks int16) Acks {
	switch acks {
	case 0:
		return AcksNone
	case 1:
		return AcksLeader
	}
	return AcksAll
}

// Isolation is the isolation level of a read. The zero value means ReadUncommitted.
type Isolation string

// The values of the consumer setting isolation.level.
const (
	ReadUncommitted Isolation = "read_uncommitted"
	ReadCommitted   Isolation = "read_committed"
)

// ManyAttempts is the Attempts of a send that the client may have retried any number of times.
const ManyAttempts = -1

// Null is the text of a null value.
const Null = "null"

// Event is one line of a history. A completion needs only Type, Process, ID and its results. It may
// repeat the fields of its invocation.
type Event struct {
	// Line is the event's line in the file that it was read from, or 0.
	Line int `json:"-"`
	// Time is optional, and never decreases. The order of events defines real time.
	Time time.Duration `json:"-"`

	Type    Type   `json:"type"`
	Process string `json:"process,omitempty"`
	// ID distinguishes the operations that one process has in flight, or the active faults.
	ID int64 `json:"id,omitempty"`
	F  Func  `json:"f,omitempty"`

	Topic string `json:"topic,omitempty"`
	// TopicID distinguishes topics that had the same name. Give it in all of a topic's invocations,
	// or in none.
	TopicID   string `json:"topic_id,omitempty"`
	Partition int32  `json:"partition,omitempty"`

	// Values identify the records of a send; see ValueOf. They may repeat.
	Values []string `json:"values,omitempty"`
	// Keys and Tombstones are empty or parallel to Values. Only compacted topics need them.
	Keys       []string `json:"keys,omitempty"`
	Tombstones []bool   `json:"tombstones,omitempty"`
	Acks       Acks     `json:"acks,omitempty"`
	// Attempts is the number of copies that retries may have appended; 0 means 1. It may be given
	// with the invocation or the completion, and has no effect with Producer.
	Attempts int `json:"attempts,omitempty"`
	// Producer names an idempotent producer session, such as "ID/EPOCH". Its sends are appended at
	// most once, in the order of their Sequence or else of their invocations.
	Producer string `json:"producer,omitempty"`
	// Sequence is the base sequence number of a batch. Sends with equal Producer, Sequence and Values
	// are retries of one batch. Without it, all retries must be recorded as one operation.
	Sequence *int64 `json:"sequence,omitempty"`
	// Txn names one transaction, and is unique in the history. It is not the transactional ID.
	Txn       string    `json:"txn,omitempty"`
	Isolation Isolation `json:"isolation,omitempty"`

	Offset *int64 `json:"offset,omitempty"`
	// Records are the records that a read delivered: no transaction markers and, with
	// ReadCommitted, no aborted records.
	Records []Record `json:"-"`
	// Start is the log start offset, and End the high watermark.
	Start *int64 `json:"start,omitempty"`
	End   *int64 `json:"end,omitempty"`
	// Stable is the last stable offset at which a ReadCommitted scan stopped, if it is below End.
	Stable *int64 `json:"stable,omitempty"`

	Rules

	// Error is the cause of a Fail or Info event.
	Error string `json:"error,omitempty"`
	// Text describes a fault, a header's source, or why a history is incomplete.
	Text string `json:"text,omitempty"`
	// Version and Sealed belong to the header. A sealed history is truncated if it has no footer.
	Version int  `json:"version,omitempty"`
	Sealed  bool `json:"sealed,omitempty"`
}

// Rules describes what a topic guarantees.
type Rules struct {
	// Compacted allows a record to disappear once its key has a newer one.
	Compacted bool `json:"compacted,omitempty"`
	// Retention allows the log start offset to advance without DeleteRecords.
	Retention bool `json:"retention,omitempty"`
	// Stale allows the Start and End of Poll and Offsets to be out of date, as they are when a
	// follower or a deposed leader responds. Set it for every replicated Kafka topic.
	Stale bool `json:"stale,omitempty"`
	// Foreign allows records from producers that the history does not cover.
	Foreign bool `json:"foreign,omitempty"`
	// WeakAcks allows the loss of records that were acknowledged with acks=1. The loss is still
	// reported, but the history can pass.
	WeakAcks bool `json:"weak_acks,omitempty"`
	// Lossy allows the loss of any record, and its consequences, such as reused offsets. They are
	// still reported, but the history can pass.
	Lossy bool `json:"lossy,omitempty"`
	// Dense requires that offsets start at 0 and have no gaps, in partitions without transactions.
	Dense bool `json:"dense,omitempty"`
	// Consumed requires that the consumers together leave out no record below the highest offset
	// that they read.
	Consumed bool `json:"consumed,omitempty"`
}

// Record is a record that a client read. Its JSON form is [offset, value].
type Record struct {
	Offset int64
	Value  string
}

// valueBytesMax is the length up to which ValueOf keeps a value readable.
const valueBytesMax = 64

// ValueOf returns the text that stands for a record's value or key: the bytes themselves if they
// are short UTF-8, and otherwise their hash.
func ValueOf(data []byte) string {
	switch {
	case data == nil:
		return Null
	case len(data) <= valueBytesMax && utf8.Valid(data):
		return string(data)
	}
	return hashText(check.HashOf(data))
}

func hashText(hash check.Hash) string {
	return fmt.Sprintf("#%016x", uint64(hash))
}
