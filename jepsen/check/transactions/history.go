package transactions

import (
	"odradek/core/kafka"
	"odradek/jepsen/check"
)

// Transaction is one transaction of one client.
type Transaction struct {
	// Operation is the commit request, and its Process is the client. If the client aborted or
	// disappeared instead, Outcome is Failed and Call is check.Never.
	check.Operation
	// Name identifies the transaction in violations.
	Name string
	// Producer is the producer that ran the transaction, or zero if unknown. Begun is an event by
	// which the client had received the producer's epoch.
	Producer Producer
	Begun    check.Event
	// Records holds the records in the order sent, whether acknowledged or not.
	Records []Record
	// Offsets holds the group offsets sent in the transaction.
	Offsets []Offset
}

// Producer identifies one epoch of a transactional producer.
type Producer struct {
	TransactionalID string
	ID              kafka.ProducerID
	Epoch           kafka.ProducerEpoch
}

// Record identifies a record by its partition and contents.
type Record struct {
	Partition kafka.TopicPartition
	Hash      check.Hash
}

// Offset is a group's offset commit: the group has consumed [0, Offset) of the partition.
type Offset struct {
	Group     string
	Partition kafka.TopicPartition
	Offset    kafka.Offset
}

// Read is a read_committed fetch. It must contain every committed record in [From, To).
type Read struct {
	check.Operation
	Partition kafka.TopicPartition
	From, To  kafka.Offset
	// Records is sorted by offset.
	Records []check.Record
}

// Scan is a read_committed read of a whole partition after all clients have stopped.
type Scan struct {
	check.Operation
	Partition kafka.TopicPartition
	// Records is sorted by offset.
	Records []check.Record
	// Stable is the last stable offset after the transaction timeout has passed, and End the high
	// watermark.
	Stable, End kafka.Offset
}

// Progress is a group's position in a partition after all clients have stopped.
type Progress struct {
	Group     string
	Partition kafka.TopicPartition
	// Committed is the group's committed offset, or kafka.NoOffset.
	Committed kafka.Offset
	// Transforms is set if the group produces one record per input record, in order, and commits the
	// offset in the same transaction.
	Transforms bool
	// Derived lists the group's output records in log order. Each is represented by the offset and
	// hash of the input record from which it was made.
	Derived []check.Record
}

// Rules describes the guarantees of the cluster under test.
type Rules struct {
	// Loses allows an unclean leader election to lose committed data.
	Loses bool
}

// History holds the clients' operations and their results. Transactions must be in the order in
// which they began; the other slices may be in any order.
type History struct {
	Rules        Rules
	Transactions []Transaction
	Reads        []Read
	Scans        []Scan
	Progress     []Progress
	// Names holds the topic names for messages.
	Names map[kafka.TopicID]string
}
