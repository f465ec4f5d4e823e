package steptest

import "odradek/core/kafka"

const topicName = "orders"

// model is what the clients have sent and what was acknowledged.
type model struct {
	// latest is the last topic that was created with topicName.
	latest *topic
	// number is the last value that was used.
	number int
	// The only transaction has a record in each partition of the first topic.
	producerID    int64
	producerEpoch int16
	outcome       outcome
}

type outcome int

const (
	open outcome = iota
	committed
	aborted
)

type topic struct {
	id         kafka.TopicID
	partitions []*partition
	// deleted, compacted and tiered are set before the request is sent.
	deleted, compacted, tiered bool
}

type partition struct {
	id kafka.TopicPartition
	// records were acknowledged. A retry may have left duplicates at other offsets.
	records []record
	start   kafka.Offset
}

type record struct {
	offset        kafka.Offset
	key, value    string
	transactional bool
}

func (t *topic) addPartition() {
	id := kafka.TopicPartition{Topic: t.id, Partition: kafka.Partition(len(t.partitions))}
	t.partitions = append(t.partitions, &partition{id: id})
}
