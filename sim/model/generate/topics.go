package generate

import (
	"fmt"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/wire"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// topicsMax is the number of topic names per client. It is small so that names are reused.
const topicsMax = 4

// enoughMillis is an ample timeout for requests that complete immediately.
const enoughMillis = 10_000

// topicName returns one of the client's topic names, usually of an existing topic.
func (a *Generator) topicName() string {
	if len(a.state.Topics) > 0 && !a.draw.OneIn(4) {
		return oneOf(a.draw, a.state.Topics).Name
	}
	return fmt.Sprint(a.state.Prefix, "topic-", a.draw.Below(topicsMax))
}

// topicID returns a topic's ID, or occasionally an unknown one.
func (a *Generator) topicID() kafka.TopicID {
	if len(a.state.Topics) > 0 && !a.draw.OneIn(8) {
		if t := oneOf(a.draw, a.state.Topics); !t.ID.IsZero() {
			return t.ID
		}
	}
	return kafka.TopicID{6: 0x40, 8: 0x80, 15: byte(1 + a.draw.Below(3))}
}

// partitions returns random partition numbers, of which the highest may not exist.
func (a *Generator) partitions() []int32 {
	var some []int32
	for i := range int32(4) {
		if a.draw.OneIn(2) {
			some = append(some, i)
		}
	}
	return some
}

// topics generates requests about topics, configs and the cluster.
func (a *Generator) topics(key, version int16) kmsg.Request {
	if request := a.groupSettings(key); request != nil {
		return request
	}
	switch key {
	case wire.KeyCreateTopics:
		return a.createTopics()
	case wire.KeyDeleteTopics:
		return a.deleteTopics(version)
	case wire.KeyCreatePartitions:
		return a.createPartitions()
	case wire.KeyMetadata:
		return a.metadata(version)
	case wire.KeyDescribeTopicPartitions:
		return a.describeTopicPartitions()
	case wire.KeyAlterConfigs:
		return a.alterConfigs()
	case wire.KeyIncrementalAlterConfigs:
		return a.incrementalAlterConfigs()
	case wire.KeyDescribeConfigs:
		return a.describeConfigs()
	case wire.KeyListConfigResources:
		return a.listConfigResources()
	case wire.KeyDescribeCluster:
		q := kmsg.NewPtrDescribeClusterRequest()
		q.IncludeClusterAuthorizedOperations = a.draw.OneIn(2)
		q.IncludeFencedBrokers = a.draw.OneIn(2)
		return q
	}
	return a.partitionRequests(key)
}

func (a *Generator) createTopics() kmsg.Request {
	q := kmsg.NewPtrCreateTopicsRequest()
	q.TimeoutMillis, q.ValidateOnly = enoughMillis, a.draw.OneIn(8)
	for range 1 + a.draw.Below(2) {
		one := kmsg.NewCreateTopicsRequestTopic()
		one.Topic = fmt.Sprint(a.state.Prefix, "topic-", a.draw.Below(topicsMax))
		one.NumPartitions, one.ReplicationFactor = 1+int32(a.draw.Below(3)), 1
		switch a.draw.Below(6) {
		case 0:
			one.NumPartitions, one.ReplicationFactor = -1, -1 // the broker's defaults
		case 1:
			one.NumPartitions, one.ReplicationFactor = -1, -1
			for i := range 1 + int32(a.draw.Below(2)) {
				one.ReplicaAssignment = append(one.ReplicaAssignment,
					kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: i,
						Replicas: []int32{int32(a.state.Broker.ID)}})
			}
		}
		for a.draw.OneIn(2) {
			s := kmsg.NewCreateTopicsRequestTopicConfig()
			name, value, _ := a.settingOf(kmsg.ConfigResourceTypeTopic)
			s.Name, s.Value = name, &value
			one.Configs = append(one.Configs, s)
		}
		q.Topics = append(q.Topics, one)
	}
	if a.draw.OneIn(16) {
		a.nearlyTooMany(q)
	}
	return q
}

// partitionsPerRequestMax is the number of partitions that one request may create.
const partitionsPerRequestMax = 10_000

// nearlyTooMany adds a topic that brings the request to the partition limit or one above it. The
// request becomes validate-only.
func (a *Generator) nearlyTooMany(q *kmsg.CreateTopicsRequest) {
	q.ValidateOnly = true
	one := kmsg.NewCreateTopicsRequestTopic()
	one.Topic, one.ReplicationFactor = a.state.Prefix+"large", 1
	one.NumPartitions = partitionsPerRequestMax + int32(a.draw.Below(2))
	for i := range q.Topics {
		switch other := &q.Topics[i]; {
		case len(other.ReplicaAssignment) > 0:
			one.NumPartitions -= int32(len(other.ReplicaAssignment))
		case other.NumPartitions > 0:
			one.NumPartitions -= other.NumPartitions
		default:
			one.NumPartitions -= int32(a.state.Setting(config.NumPartitions))
		}
	}
	q.Topics = append(q.Topics, one)
}

// hasLargeTopic reports whether a topic is within the limit, but too large for a simulated broker.
func hasLargeTopic(q *kmsg.CreateTopicsRequest) bool {
	for _, topic := range q.Topics {
		if n := topic.NumPartitions; partitionsPerRequestMax/2 < n && n <= partitionsPerRequestMax {
			return true
		}
	}
	return false
}

func (a *Generator) deleteTopics(version int16) kmsg.Request {
	q := kmsg.NewPtrDeleteTopicsRequest()
	q.TimeoutMillis = enoughMillis
	one := kmsg.NewDeleteTopicsRequestTopic()
	name := a.topicName()
	one.Topic = &name
	if version >= 6 && a.draw.OneIn(2) {
		one.Topic, one.TopicID = nil, a.topicID()
	}
	q.Topics, q.TopicNames = append(q.Topics, one), append(q.TopicNames, name)
	return q
}

func (a *Generator) createPartitions() kmsg.Request {
	q := kmsg.NewPtrCreatePartitionsRequest()
	q.TimeoutMillis, q.ValidateOnly = enoughMillis, a.draw.OneIn(8)
	one := kmsg.NewCreatePartitionsRequestTopic()
	one.Topic, one.Count = a.topicName(), 1+int32(a.draw.Below(5))
	if a.draw.OneIn(4) {
		one.Assignment = []kmsg.CreatePartitionsRequestTopicAssignment{
			{Replicas: []int32{int32(a.state.Broker.ID)}}}
	}
	q.Topics = append(q.Topics, one)
	return q
}

func (a *Generator) metadata(version int16) kmsg.Request {
	q := kmsg.NewPtrMetadataRequest()
	q.AllowAutoTopicCreation = a.draw.OneIn(4)
	q.IncludeClusterAuthorizedOperations = version <= 10 && a.draw.OneIn(4)
	q.IncludeTopicAuthorizedOperations = a.draw.OneIn(4)
	if a.draw.OneIn(6) {
		return q // all topics
	}
	byID := version >= 12 && a.draw.OneIn(2)
	for range 1 + a.draw.Below(3) {
		one := kmsg.NewMetadataRequestTopic()
		if byID {
			one.TopicID = a.topicID()
		} else {
			name := a.topicName()
			one.Topic = &name
		}
		q.Topics = append(q.Topics, one)
	}
	return q
}

func (a *Generator) describeTopicPartitions() kmsg.Request {
	q := kmsg.NewPtrDescribeTopicPartitionsRequest()
	q.ResponsePartitionLimit = oneOf(a.draw, []int32{1, 2, 3, 2000})
	for range a.draw.Below(4) {
		one := kmsg.NewDescribeTopicPartitionsRequestTopic()
		one.Topic = a.topicName()
		q.Topics = append(q.Topics, one)
	}
	if a.draw.OneIn(3) {
		cursor := kmsg.NewDescribeTopicPartitionsRequestCursor()
		cursor.Topic, cursor.Partition = a.topicName(), int32(a.draw.Below(3))
		if len(q.Topics) > 0 {
			cursor.Topic = q.Topics[0].Topic
		}
		q.Cursor = &cursor
	}
	return q
}
