package broker

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/wire"
)

// Duplicate IDs are described once, like duplicate names, so that a small request cannot exhaust
// memory.
func TestMetadataDeduplicatesTopicIDs(t *testing.T) {
	n := newTestNode(t, 3)
	unknown := kafka.TopicID{7}
	q := kmsg.NewPtrMetadataRequest()
	q.Version = 12
	for range 100 {
		for _, id := range []kafka.TopicID{unknown, n.topic} {
			topic := kmsg.NewMetadataRequestTopic()
			topic.TopicID = id
			q.Topics = append(q.Topics, topic)
		}
	}
	r := kmsg.NewPtrMetadataResponse()
	r.Version = q.Version
	if err := r.ReadFrom(n.connect().roundTrip(q, wire.KeyMetadata)); err != nil {
		t.Fatal(err)
	}
	if len(r.Topics) != 2 || r.Topics[0].TopicID != unknown ||
		r.Topics[0].ErrorCode != int16(kafka.ErrUnknownTopicID) ||
		r.Topics[1].TopicID != n.topic || len(r.Topics[1].Partitions) != 3 {
		t.Errorf("%d topics, the first is %+v", len(r.Topics), r.Topics[0])
	}
}
