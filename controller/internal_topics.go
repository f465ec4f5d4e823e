package controller

import (
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/protocol/healing/healingconfig"
)

// OffsetsTopicRequest returns the request that creates __consumer_offsets from the node's
// offsets.topic settings. A broker sends it when a client first looks up a group coordinator,
// regardless of auto.create.topics.enable. The expected errors are:
//   - TOPIC_ALREADY_EXISTS: the topic is left unchanged;
//   - INVALID_REPLICATION_FACTOR: there are not enough brokers;
//   - INVALID_TOPIC_EXCEPTION: an existing topic's name differs only in dots and underscores;
//   - POLICY_VIOLATION: the cluster has too many partitions.
//
// Source: Kafka, AutoTopicCreationManager.
func OffsetsTopicRequest(v View) *kmsg.CreateTopicsRequest {
	return newCreateTopicsRequest(offsetsTopic(v))
}

// offsetsTopic describes __consumer_offsets. Its batches keep the coordinator's compression.
func offsetsTopic(v View) kmsg.CreateTopicsRequestTopic {
	settings := v.Layers().GroupSettings().Offsets
	return v.internalTopic(kafka.ConsumerOffsetsTopic, settings.TopicPartitions,
		setting{config.CleanupPolicy, config.CleanupCompact},
		setting{config.CompressionType, config.CompressionProducer},
		setting{config.SegmentBytes, strconv.Itoa(settings.TopicSegmentBytes)})
}

// TransactionTopicRequest is like OffsetsTopicRequest, for __transaction_state and the
// transaction.state.log settings. Unclean election is disabled, because its records must not be
// lost.
func TransactionTopicRequest(v View) *kmsg.CreateTopicsRequest {
	return newCreateTopicsRequest(transactionTopic(v))
}

func transactionTopic(v View) kmsg.CreateTopicsRequestTopic {
	settings := v.Layers().TransactionSettings()
	return v.internalTopic(kafka.TransactionStateTopic, settings.TopicPartitions,
		setting{config.CleanupPolicy, config.CleanupCompact},
		setting{config.CompressionType, config.CompressionNone},
		setting{config.MinInsyncReplicas, strconv.Itoa(int(settings.TopicMinISR))},
		setting{config.SegmentBytes, strconv.Itoa(settings.TopicSegmentBytes)},
		setting{config.UncleanLeaderElection, "false"})
}

// ShareStateTopicRequest is like OffsetsTopicRequest, for __share_group_state. Only the share
// coordinator may delete its records, so the topic overrides the broker's compaction and retention
// defaults.
func ShareStateTopicRequest(v View) *kmsg.CreateTopicsRequest {
	return newCreateTopicsRequest(shareStateTopic(v))
}

func shareStateTopic(v View) kmsg.CreateTopicsRequestTopic {
	settings := v.Layers().ShareSettings()
	return v.internalTopic(kafka.ShareGroupStateTopic, settings.TopicPartitions,
		setting{config.CleanupPolicy, config.CleanupDelete},
		setting{config.CompressionType, config.CompressionProducer},
		setting{config.MinInsyncReplicas, strconv.Itoa(int(settings.TopicMinISR))},
		setting{config.RetentionBytes, "-1"},
		setting{config.RetentionMs, "-1"},
		setting{config.SegmentBytes, strconv.Itoa(settings.TopicSegmentBytes)},
		setting{config.UncleanLeaderElection, "false"})
}

// setting is a configuration override of a new topic.
type setting struct{ name, value string }

// internalTopic describes a coordinator's topic. The first client may trigger its creation before
// all nodes have registered. If this broker is a static voter, the others presumably are brokers
// too, so creation fails, and clients retry, until they have registered.
func (v View) internalTopic(name string, partitions int32,
	settings ...setting) kmsg.CreateTopicsRequestTopic {
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic = name
	topic.NumPartitions = partitions
	expected := 1
	if v.Layers().Roles().Controller {
		expected = v.Layers().StaticVoterCount()
	}
	topic.ReplicationFactor = v.replicationFactor(factorSetting(name), expected)
	if v.followsCluster(factorSetting(name)) {
		healingconfig.MarkDerived(&topic)
	}
	for _, s := range settings {
		one := kmsg.NewCreateTopicsRequestTopicConfig()
		one.Name, one.Value = s.name, &s.value
		topic.Configs = append(topic.Configs, one)
	}
	return topic
}

// autoTopic describes a topic that is created automatically.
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
