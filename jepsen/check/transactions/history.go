package transactions

import (
	"odradek/core/kafka"
	"odradek/jepsen/check"
)

// Transaction is one transaction of one client.
type Transaction struct {
	// Operation is the request to commit it. If there was none, as the client aborted it or went
	// away, Outcome is Failed and Call is check.Never. Process is the client.
	check.Operation
	// Name is what violations call it.
	Name string
	// Producer is who had it, and Begun when the client had been told so. A zero Producer says
	// that the recorder does not know.
	Producer Producer
	Begun    check.Event
	// Records are what the client sent, in that order, with or without an answer.
	Records []Record
	// Offsets are what it committed for groups.
	Offsets []Offset
}

// Producer is one epoch of a transactional id's producer id.
type Producer struct {
	TransactionalID string
	ID              kafka.ProducerID
	Epoch           kafka.ProducerEpoch
}

// Record is a record by its partition and its contents.
type Record struct {
	Partition kafka.TopicPartition
	Hash      check.Hash
}

// Offset is what a group is to have read of a partition, [0, Offset).
type Offset struct {
	Group     string
	Partition kafka.TopicPartition
	Offset    kafka.Offset
}

// Read is what a client was given that reads committed records only: all that there are at the
// offsets [From, To).
type Read struct {
	check.Operation
	Partition kafka.TopicPartition
	From, To  kafka.Offset
	// Records are by rising offsets.
	Records []check.Record
}

// Scan is a read of a whole partition, of committed records only, after all clients have ended.
type Scan struct {
	check.Operation
	Partition kafka.TopicPartition
	// Records are what it gave, by rising offsets.
	Records []check.Record
	// End is where the partition ends for who reads all records, and Stable where it ended for this
	// reader when the time was up that a transaction may stay open.
	Stable, End kafka.Offset
}

// Progress is how far a group has come in a partition when all clients have ended.
type Progress struct {
	Group     string
	Partition kafka.TopicPartition
	// Committed is the group's offset, kafka.NoOffset if it has none.
	Committed kafka.Offset
	// Transforms: the group writes a record for each that it reads here, in order, and commits the
	// offset in the same transaction.
	Transforms bool
	// Derived is what it has written of them, in the order of the log: for each record the offset
	// and the contents that it was made from.
	Derived []check.Record
}

// Rules describes the guarantees of the cluster under test.
type Rules struct {
	// Loses: an unclean election may have taken away what was committed.
	Loses bool
}

// History is what clients did and saw. The order of the transactions is that in which they began;
// that within the other slices does not matter.
type History struct {
	Rules        Rules
	Transactions []Transaction
	Reads        []Read
	Scans        []Scan
	Progress     []Progress
	// Names of topics make violations readable.
	Names map[kafka.TopicID]string
}
