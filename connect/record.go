package connect

import (
	"fmt"
	"time"

	"odradek/connect/data"
)

// Record is a record with a decoded key and value.
type Record struct {
	Topic string
	// Partition is used only if HasPartition is set. Otherwise the worker chooses a source record's
	// partition from its encoded key, as Kafka's producer does.
	Partition    int32
	HasPartition bool
	Key, Value   data.Value
	Headers      []Header
	// Time is the record's timestamp. For a source, zero means the time of sending.
	Time time.Time
}

// Header is a record header. A nil value is null.
type Header struct {
	Key   string
	Value []byte
}

// TopicPartition identifies a partition of a topic.
type TopicPartition struct {
	Topic     string
	Partition int32
}

// String returns Kafka's notation, such as "orders-3".
func (p TopicPartition) String() string { return fmt.Sprintf("%s-%d", p.Topic, p.Partition) }

// SinkRecord is a consumed record after conversion and transforms.
type SinkRecord struct {
	Record
	Origin Origin
}

// Origin is a consumed record as its topic stores it. Transforms do not change it.
type Origin struct {
	TopicPartition
	Offset     int64
	Key, Value []byte
	Headers    []Header
	Time       time.Time
}

// String returns the position, such as "orders-3 offset 17".
func (o Origin) String() string { return fmt.Sprintf("%s offset %d", o.TopicPartition, o.Offset) }
