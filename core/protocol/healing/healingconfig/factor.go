package healingconfig

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/protocol/wiretag"
)

// DefaultReplicasMax is the limit of a replication factor that follows the size of the cluster.
const DefaultReplicasMax = 3

// MarkDerived states that a new topic's replication factor is merely the number of brokers, so that
// it follows the cluster as the default does. Apache Kafka ignores the mark.
func MarkDerived(topic *kmsg.CreateTopicsRequestTopic) {
	if topic.ReplicationFactor > 0 && topic.ReplicationFactor < DefaultReplicasMax {
		topic.UnknownTags.Set(wiretag.DerivedFactor, nil)
	}
}

// HasDefaultFactor reports whether the creator of a topic leaves its replication factor open.
func HasDefaultFactor(topic *kmsg.CreateTopicsRequestTopic) bool {
	_, isDerived := wiretag.Read(&topic.UnknownTags, wiretag.DerivedFactor)
	return isDerived || (topic.ReplicationFactor == -1 && len(topic.ReplicaAssignment) == 0)
}
