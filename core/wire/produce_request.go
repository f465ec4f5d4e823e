package wire

import (
	"odradek/core/assert"
	"odradek/core/kafka"
)

// ProduceRequest is a parsed Produce request. It is reusable: Parse resets it, and allocates only
// if a request has more entries than earlier ones. Names and records alias the frame.
//
//	transactional_id: nullable text      v3+
//	acks: int16      timeout_ms: int32
//	topics: array of
//	    name: text (v3-12) or topic_id: uuid (v13+)
//	    partitions: array of  index: int32   records: nullable bytes   [tags]
//	    [tags]
//	[tags]                               compact and tagged from v9
type ProduceRequest struct {
	// TransactionalID is nil for a producer without transactions.
	TransactionalID []byte
	// Acks is 0 for no response, 1 to wait for the leader, or -1 to wait for the whole ISR. The caller
	// must reject other values.
	Acks int16
	// TimeoutMillis is the maximum time to wait for replication with acks=-1.
	TimeoutMillis int32
	Topics        []ProduceTopic

	partitions []ProducePartition
}

// ProduceTopic is one topic of a ProduceRequest.
type ProduceTopic struct {
	// Name is set up to v12, and TopicID from v13.
	Name    []byte
	TopicID kafka.TopicID
	// First is the number of partitions in the preceding topics. Partition j is entry First+j of the
	// request, and of a response built in the same order.
	First      int
	Partitions []ProducePartition
}

// ProducePartition is one partition of a ProduceTopic.
type ProducePartition struct {
	Partition kafka.Partition
	// Records holds the unvalidated batch, or nil for null.
	Records []byte
}

// Minimum encoded sizes of the entries.
const (
	produceTopicBytesMin     = 3 // empty compact name (1), empty partition array (1), empty tags (1)
	producePartitionBytesMin = 6 // index (4), compact null records (1), empty tags (1)
)

// Reset drops all references to the frame and releases oversized slices. It need not be called
// before Parse.
func (r *ProduceRequest) Reset() {
	*r = ProduceRequest{Topics: recycle(r.Topics), partitions: recycle(r.partitions)}
}

// Parse decodes a request body of version 3 to 13. Like Kafka, it ignores trailing bytes. On
// ErrMalformed or ErrTooLarge the request is left without topics.
func (r *ProduceRequest) Parse(version int16, body []byte) error {
	r.Topics, r.partitions = rewind(r.Topics), rewind(r.partitions)
	assert.That(lookup(KeyProduce).Serves(version), "the request version is supported")
	in := reader{data: body}
	flexible := version >= 9
	r.TransactionalID = in.nullableText(flexible)
	r.Acks = in.int16()
	r.TimeoutMillis = in.int32()
	err := r.parseTopics(&in, version, flexible)
	if err == nil && flexible {
		in.skipTags()
	}
	if err == nil && in.failed {
		err = ErrMalformed
	}
	if err != nil {
		r.Reset()
	}
	return err
}

func (r *ProduceRequest) parseTopics(in *reader, version int16, flexible bool) error {
	count := in.count(flexible, produceTopicBytesMin)
	if count > RequestEntriesMax {
		return ErrTooLarge
	}
	r.Topics, _ = extend(r.Topics, count)
	entries := count
	for i := range r.Topics {
		topic := &r.Topics[i]
		topic.First = entries - count
		topic.Name, topic.TopicID = in.topic(version >= 13, flexible)
		partitions := in.count(flexible, producePartitionBytesMin)
		if entries += partitions; entries > RequestEntriesMax {
			return ErrTooLarge
		}
		r.partitions, topic.Partitions = extend(r.partitions, partitions)
		for j := range topic.Partitions {
			p := &topic.Partitions[j]
			p.Partition = kafka.Partition(in.int32())
			p.Records = in.nullable(in.length(flexible))
			if flexible {
				in.skipTags()
			}
		}
		if flexible {
			in.skipTags()
		}
		if in.failed {
			return ErrMalformed
		}
	}
	return nil
}
