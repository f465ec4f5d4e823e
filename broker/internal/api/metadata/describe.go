package metadata

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/protocol/ancestry"
	"odradek/core/protocol/wiretag"
	"odradek/core/task"
)

// entry is an existing topic that the caller may describe.
type entry struct {
	topic      *image.Topic
	operations int32
}

func (e entry) outline() kmsg.MetadataResponseTopic {
	return kmsg.MetadataResponseTopic{Topic: &e.topic.Name, TopicID: e.topic.ID,
		IsInternal: controller.IsInternal(e.topic.Name), AuthorizedOperations: e.operations}
}

// describer describes the topics of one image to the clients of one listener.
type describer struct {
	image    *image.Image
	listener string
	// severalDirs is set if this node has more than one log directory.
	severalDirs  bool
	withAncestry bool
}

func (d *describer) describe(t *task.Task, e entry) kmsg.MetadataResponseTopic {
	result := e.outline()
	if d.withAncestry {
		if e.topic.Ancestry != "" {
			result.UnknownTags.Set(wiretag.Ancestry, []byte(e.topic.Ancestry))
		}
		d.addLosses(t, e.topic, &result.UnknownTags)
	}
	result.Partitions = make([]kmsg.MetadataResponseTopicPartition, e.topic.PartitionCount())
	for i, p := range e.topic.Partitions() {
		offline := controller.OfflineReplicas(d.image, p)
		leader, code := d.leaderOf(p, offline)
		result.Partitions[i] = kmsg.MetadataResponseTopicPartition{ErrorCode: int16(code),
			Partition: int32(i), Leader: int32(leader), LeaderEpoch: int32(p.LeaderEpoch),
			Replicas: brokerIDs(p.Replicas), ISR: brokerIDs(p.ISR), OfflineReplicas: brokerIDs(offline)}
	}
	return result
}

// leaderOf reports no leader if the leader is unreachable or its replica is offline. The latter
// happens on a standalone node, which remains the leader of partitions whose disk has failed.
func (d *describer) leaderOf(p *image.Partition,
	offline []kafka.BrokerID) (kafka.BrokerID, kafka.ErrorCode) {
	if !d.isReachable(p.Leader) || (d.severalDirs && slices.Contains(offline, p.Leader)) {
		return kafka.NoBroker, kafka.ErrLeaderNotAvailable
	}
	return p.Leader, kafka.None
}

// isReachable reports whether a broker has an endpoint on the client's listener.
func (d *describer) isReachable(id kafka.BrokerID) bool {
	b := d.image.Broker(id)
	if b == nil {
		return false
	}
	_, ok := b.Endpoint(d.listener)
	return ok
}

func brokerIDs(ids []kafka.BrokerID) []int32 {
	numbers := make([]int32, len(ids))
	for i, id := range ids {
		numbers[i] = int32(id)
	}
	return numbers
}

// topicOperationsOmitted is Kafka's value for authorized operations that were not requested.
const topicOperationsOmitted = -1 << 31

// addLosses adds a topic's accepted losses to its tagged fields.
func (d *describer) addLosses(t *task.Task, topic *image.Topic, tags *kmsg.Tags) {
	if losses := d.lossesOf(t, topic); len(losses) > 0 {
		tags.Set(wiretag.Losses, ancestry.EncodeLosses(losses))
	}
}

// addOffsetLosses adds an ancestry.Offsets to the response.
func (d *describer) addOffsetLosses(t *task.Task, tags *kmsg.Tags) {
	var offsets ancestry.Offsets
	if topic := d.image.Topic(kafka.ConsumerOffsetsTopic); topic != nil {
		offsets.Partitions = int64(topic.PartitionCount())
		offsets.Losses = d.lossesOf(t, topic)
	}
	tags.Set(wiretag.Losses, offsets.Encode())
}

func (d *describer) lossesOf(t *task.Task, topic *image.Topic) (losses []ancestry.Loss) {
	settings := d.image.Config(image.ClusterResource())
	for i := range topic.Partitions() {
		t.Pace(1)
		id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
		losses = append(losses, ancestry.LossesOf(settings, id).Losses...)
	}
	return losses
}
