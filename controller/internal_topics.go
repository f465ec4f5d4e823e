package controller

import (
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
)

// OffsetsTopicRequest asks the controller to create __consumer_offsets, with the
// partitions, replicas and segment size that the node's offsets.topic settings say. A
// broker sends it when somebody first looks for a group's coordinator; it does not need
// auto.create.topics.enable. The errors to expect:
//
//   - TOPIC_ALREADY_EXISTS: it stays as it is;
//   - INVALID_REPLICATION_FACTOR: there are not enough brokers;
//   - INVALID_TOPIC_EXCEPTION: a topic is in the way whose name differs in dots
//     and underscores only;
//   - POLICY_VIOLATION: the cluster has too many partitions.
//
// Source: Kafka, AutoTopicCreationManager.
func OffsetsTopicRequest(v View) *kmsg.CreateTopicsRequest { return creationOf(offsetsTopic(v)) }

// offsetsTopic is what __consumer_offsets is made with. Its batches stay as the
// coordinator compressed them.
func offsetsTopic(v View) kmsg.CreateTopicsRequestTopic {
	settings := v.Layers().GroupSettings().Offsets
	return internalTopic(kafka.ConsumerOffsetsTopic, settings.TopicPartitions,
		v.coordinatorReplicas(config.OffsetsTopicReplicationFactor),
		setting{config.CleanupPolicy, config.CleanupCompact},
		setting{config.CompressionType, config.CompressionProducer},
		setting{config.SegmentBytes, strconv.Itoa(settings.TopicSegmentBytes)})
}

// TransactionTopicRequest is OffsetsTopicRequest for __transaction_state, of which the
// transaction.state.log settings speak. What it keeps must not be lost, so nobody leads it who was
// not in sync.
func TransactionTopicRequest(v View) *kmsg.CreateTopicsRequest {
	return creationOf(transactionTopic(v))
}

func transactionTopic(v View) kmsg.CreateTopicsRequestTopic {
	settings := v.Layers().TransactionSettings()
	return internalTopic(kafka.TransactionStateTopic, settings.TopicPartitions,
		v.coordinatorReplicas(config.TransactionTopicReplicas),
		setting{config.CleanupPolicy, config.CleanupCompact},
		setting{config.CompressionType, config.CompressionNone},
		setting{config.MinInsyncReplicas, strconv.Itoa(int(settings.TopicMinISR))},
		setting{config.SegmentBytes, strconv.Itoa(settings.TopicSegmentBytes)},
		setting{config.UncleanLeaderElection, "false"})
}

// ShareStateTopicRequest is OffsetsTopicRequest for __share_group_state. Only the share coordinator
// may delete its records, so the topic overrides the broker's compaction and retention defaults.
func ShareStateTopicRequest(v View) *kmsg.CreateTopicsRequest {
	return creationOf(shareStateTopic(v))
}

func shareStateTopic(v View) kmsg.CreateTopicsRequestTopic {
	settings := v.Layers().ShareSettings()
	return internalTopic(kafka.ShareGroupStateTopic, settings.TopicPartitions,
		v.coordinatorReplicas(config.ShareTopicReplicas),
		setting{config.CleanupPolicy, config.CleanupDelete},
		setting{config.CompressionType, config.CompressionProducer},
		setting{config.MinInsyncReplicas, strconv.Itoa(int(settings.TopicMinISR))},
		setting{config.RetentionBytes, "-1"},
		setting{config.RetentionMs, "-1"},
		setting{config.SegmentBytes, strconv.Itoa(settings.TopicSegmentBytes)},
		setting{config.UncleanLeaderElection, "false"})
}

// coordinatorReplicas is replicasOf for the topic of a coordinator, which the first client calls
// into being. Voters that the settings name count before they have registered: clients ask again
// until they have, and the topic would otherwise keep too few replicas for ever.
func (v View) coordinatorReplicas(setting string) int16 {
	return v.replicasOf(setting, v.Layers().StaticVoterCount())
}

// setting is one of a topic that is made.
type setting struct{ name, value string }

func internalTopic(name string, partitions int32, replicas int16,
	settings ...setting) kmsg.CreateTopicsRequestTopic {
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = name, partitions, replicas
	for _, s := range settings {
		one := kmsg.NewCreateTopicsRequestTopicConfig()
		one.Name, one.Value = s.name, &s.value
		topic.Configs = append(topic.Configs, one)
	}
	return topic
}

// autoTopic is what a topic is made with that was asked for and does not exist.
func autoTopic(v View, name string) kmsg.CreateTopicsRequestTopic {
	switch name {
	case kafka.ConsumerOffsetsTopic:
		return offsetsTopic(v)
	case kafka.TransactionStateTopic:
		return transactionTopic(v)
	case kafka.ShareGroupStateTopic:
		return shareStateTopic(v)
	}
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = name, -1, -1
	return topic
}
