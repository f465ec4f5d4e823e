package record

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"odradek/core/kafka"
	"odradek/core/order"
	"odradek/core/wire/fields"
)

// ErrUnknown is returned for a record type or version that this broker does not support. As in
// Kafka, the record stays in the log and replay skips it.
var ErrUnknown = errors.New("unknown record type")

// ErrMalformed is wrapped by the error for a record that cannot be read.
var ErrMalformed = errors.New("malformed __transaction_state record")

// State is the state of a transactional ID's current transaction.
type State int8

// Transaction states, numbered as in Kafka. Prepare means that the outcome is decided, and Complete
// that all markers are written.
const (
	Empty State = iota
	Ongoing
	PrepareCommit
	PrepareAbort
	CompleteCommit
	CompleteAbort
)

// States returns the protocol's state names. Dead and PrepareEpochFence are in-memory states of
// Kafka that never occur here, but are valid in filters.
func States() []string {
	return []string{"Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit",
		"CompleteAbort", "Dead", "PrepareEpochFence"}
}

// String returns the name of the state.
func (s State) String() string { return States()[s] }

// Prepared reports whether the outcome is decided but the transaction is not yet complete.
func (s State) Prepared() bool { return s == PrepareCommit || s == PrepareAbort }

// Transaction is the record of a transactional ID. A nil Value is a tombstone.
type Transaction struct {
	ID    string
	Value *Value
	// Legacy selects the value format from before transaction.version 1.
	Legacy bool
}

// Value is the state of a transactional ID. It is immutable once it is in a record.
type Value struct {
	ProducerID kafka.ProducerID
	// PreviousProducerID is the producer's former ID. NextProducerID is the ID that it gets when its
	// epochs are exhausted. Either may be NoProducerID.
	PreviousProducerID, NextProducerID kafka.ProducerID
	Epoch                              kafka.ProducerEpoch
	TimeoutMs                          int32
	State                              State
	// Partitions lists the transaction's partitions, sorted and without duplicates.
	Partitions []Partition
	// Updated is when the record was written. Begun is when the transaction began, or NoTimestamp.
	Updated, Begun kafka.Timestamp
	// Version is the transaction.version whose protocol the client uses.
	Version int16
	// LastEpoch is the epoch before the last bump, if the producer itself requested that bump. It
	// identifies a retry of that request.
	LastEpoch kafka.ProducerEpoch
}

// Partition identifies a partition by topic name.
type Partition struct {
	Topic     string
	Partition kafka.Partition
}

// Compare orders by topic, then by partition.
func (p Partition) Compare(other Partition) int {
	return cmp.Or(cmp.Compare(p.Topic, other.Topic), cmp.Compare(p.Partition, other.Partition))
}

// Sorted sorts list in place and removes duplicates.
func Sorted(list []Partition) []Partition {
	order.Sort(list, Partition.Compare)
	return slices.Compact(list)
}

// AppendKey implements coordinator.Record.
func (r *Transaction) AppendKey(dst []byte) []byte {
	c := fields.Writer(binary.BigEndian.AppendUint16(dst, 0))
	c.Text(&r.ID)
	return c.Bytes()
}

// AppendValue implements coordinator.Record.
func (r *Transaction) AppendValue(dst []byte) []byte {
	if r.Value == nil {
		return nil
	}
	version := uint16(1)
	if r.Legacy {
		version = 0
	}
	c := fields.Writer(binary.BigEndian.AppendUint16(dst, version))
	r.Value.fields(&c, int16(version))
	return c.Bytes()
}

// valueVersionMax is the newest version of a value.
const valueVersionMax = 1

// Parse decodes a record, which shares no memory with the arguments. Errors wrap ErrUnknown, after
// which replay can continue, or ErrMalformed.
func Parse(key, value []byte) (*Transaction, error) {
	c := fields.Reader(key)
	var version int16
	if fields.Int16(&c, &version); c.Err() == nil && version != 0 {
		return nil, fmt.Errorf("%w: key of version %d", ErrUnknown, version)
	}
	r := &Transaction{}
	if c.Text(&r.ID); c.Err() != nil {
		return nil, fmt.Errorf("%w: key: %w", ErrMalformed, c.Err())
	}
	if value == nil {
		return r, nil
	}
	c = fields.Reader(value)
	if fields.Int16(&c, &version); c.Err() == nil && (version < 0 || version > valueVersionMax) {
		return nil, fmt.Errorf("%w: value of version %d", ErrUnknown, version)
	}
	r.Legacy = version == 0
	r.Value = &Value{PreviousProducerID: kafka.NoProducerID, NextProducerID: kafka.NoProducerID,
		LastEpoch: kafka.NoProducerEpoch}
	r.Value.fields(&c, version)
	if c.Err() == nil && (r.Value.State < Empty || r.Value.State > CompleteAbort) {
		return nil, fmt.Errorf("%w: %s has invalid state %d", ErrMalformed, r.ID, r.Value.State)
	}
	if c.Err() != nil {
		return nil, fmt.Errorf("%w: value of version %d: %w", ErrMalformed, version, c.Err())
	}
	return r, nil
}

func (v *Value) fields(c *fields.Coder, version int16) {
	c.Compact = version >= 1
	fields.Int64(c, &v.ProducerID)
	fields.Int16(c, &v.Epoch)
	fields.Int32(c, &v.TimeoutMs)
	fields.Int8(c, &v.State)
	topics := v.topics()
	fields.NullableArray(c, &topics, 3, func(c *fields.Coder, t *topicPartitions) {
		c.Text(&t.topic)
		fields.Array(c, &t.partitions, 4, fields.Int32[kafka.Partition])
		c.Tags()
	})
	if !c.Writing() {
		v.setTopics(topics)
	}
	fields.Int64(c, &v.Updated)
	fields.Int64(c, &v.Begun)
	c.Tags(
		fields.Tag(0, v.PreviousProducerID != kafka.NoProducerID, &v.PreviousProducerID,
			fields.Int64[kafka.ProducerID]),
		fields.Tag(1, v.NextProducerID != kafka.NoProducerID, &v.NextProducerID,
			fields.Int64[kafka.ProducerID]),
		fields.Tag(2, v.Version != 0, &v.Version, fields.Int16[int16]),
		fields.Tag(lastEpochTag, v.LastEpoch != kafka.NoProducerEpoch, &v.LastEpoch,
			fields.Int16[kafka.ProducerEpoch]))
}

// lastEpochTag is private. Apache Kafka 4.4 ignores it, and fences a producer that retries
// InitProducerId across a coordinator failover.
const lastEpochTag = 10_000

// topicPartitions is the encoded form of one topic's partitions.
type topicPartitions struct {
	topic      string
	partitions []kafka.Partition
}

// topics groups the partitions by topic. As in Kafka, the list is null in the Empty state.
func (v *Value) topics() []topicPartitions {
	if v.State == Empty {
		return nil
	}
	list := []topicPartitions{}
	for _, p := range v.Partitions {
		if n := len(list); n == 0 || list[n-1].topic != p.Topic {
			list = append(list, topicPartitions{topic: p.Topic})
		}
		last := &list[len(list)-1]
		last.partitions = append(last.partitions, p.Partition)
	}
	return list
}

func (v *Value) setTopics(topics []topicPartitions) {
	for _, t := range topics {
		for _, p := range t.partitions {
			v.Partitions = append(v.Partitions, Partition{t.topic, p})
		}
	}
	v.Partitions = Sorted(v.Partitions)
}
