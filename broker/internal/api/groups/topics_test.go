package groups

import (
	"testing"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/replica/shardtest"
)

// A broker can register in another rack without any change to a topic.
func TestTopicHashFollowsRacks(t *testing.T) {
	node := shardtest.New(t)
	h := &Handler{Context: node.Context}
	id, replicas := kafka.TopicID{1}, []kafka.BrokerID{2}
	node.Apply(&record.TopicRecord{Name: "t", TopicID: id},
		&record.PartitionRecord{TopicID: id, Replicas: replicas, ISR: replicas, Leader: 2})
	const stale = -5
	register := func(rack string) (hash int64, newVersion bool) {
		h.topicVersions.changed = stale
		h.TopicsChanged(node.Apply(&record.RegisterBrokerRecord{BrokerID: 2, Rack: &rack}).Topics)
		return h.topicHashes.Of(h.topics(), id, "t"), h.topics().Version() != stale
	}
	first, _ := register("a")
	if hash, newVersion := register("b"); hash == first || !newVersion {
		t.Errorf("another rack: hash %d after %d, new version %v", hash, first, newVersion)
	}
	if _, newVersion := register("b"); newVersion {
		t.Error("the same rack gives a new version")
	}
}
