package generate

import (
	"fmt"
	"strconv"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/wire"
	"odradek/sim/chance"
	"odradek/sim/model"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Rare generates topic and config requests that Request seldom produces, because they need a
// specific combination of fields: group and broker configs, manual replica assignments and
// duplicated topics.
func Rare(draw *chance.Stream, state *model.Kafka) kmsg.Request {
	a := &Generator{draw: draw, state: state}
	key, request := int16(0), kmsg.Request(nil)
	kind := draw.Below(8)
	if mixed := draw.Fork("mixed metadata"); mixed.OneIn(12) {
		kind = 8
	}
	switch kind {
	case 0, 1:
		key, request = wire.KeyIncrementalAlterConfigs, a.alterRareResource()
	case 2:
		key, request = wire.KeyAlterConfigs, a.replaceGroupSettings()
	case 3:
		key, request = wire.KeyDescribeConfigs, a.describeRareResources()
	case 4:
		key, request = wire.KeyListConfigResources, kmsg.NewPtrListConfigResourcesRequest()
	case 5:
		key, request = wire.KeyCreateTopics, a.chooseReplicas()
	case 6:
		key, request = wire.KeyCreatePartitions, a.growTooMuch()
	case 7:
		key, request = wire.KeyDeleteTopics, a.deleteTwice()
	default:
		key, request = wire.KeyMetadata, a.mixTopics()
	}
	for _, api := range wire.Table() {
		if api.Key == key {
			request.SetVersion(api.ServedFrom + int16(draw.Below(uint64(api.Max-api.ServedFrom)+1)))
		}
	}
	if q, is := request.(*kmsg.DeleteTopicsRequest); is {
		nameIfOld(q)
	}
	return asSent(request)
}

// brokerSetting returns a broker setting for a validate-only request. A real change would affect
// other clients.
func (a *Generator) brokerSetting() (name, value string) {
	definitions := config.General()
	d := &definitions[a.draw.Below(uint64(len(definitions)))]
	if a.draw.OneIn(6) {
		return oneOf(a.draw, []string{config.FollowerThrottledRate, "log.retention.m", "segment.ms"}),
			"1000"
	}
	return d.Name, d.Default
}

// alterRareResource generates a config change for a group, broker, broker logger or client metrics
// subscription.
func (a *Generator) alterRareResource() kmsg.Request {
	q := kmsg.NewPtrIncrementalAlterConfigsRequest()
	one := kmsg.NewIncrementalAlterConfigsRequestResource()
	setting := a.groupSetting
	switch a.draw.Below(8) {
	case 0:
		one.ResourceType, one.ResourceName = kmsg.ConfigResourceTypeBrokerLogger, a.brokerName()
	case 1:
		one.ResourceType, one.ResourceName = kmsg.ConfigResourceTypeClientMetrics, "any"
	case 2, 3:
		one.ResourceType, one.ResourceName = kmsg.ConfigResourceTypeBroker, a.brokerName()
		q.ValidateOnly, setting = true, a.brokerSetting
	default:
		one.ResourceType, one.ResourceName = kmsg.ConfigResourceTypeGroupConfig, a.configuredGroup()
		q.ValidateOnly = a.draw.OneIn(8)
	}
	for range 1 + a.draw.Below(2) {
		s := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
		name, value := setting()
		s.Name, s.Value = name, &value
		switch a.draw.Below(8) {
		case 0, 1:
			s.Op, s.Value = kmsg.IncrementalAlterConfigOpDelete, nil
		case 2:
			s.Op = kmsg.IncrementalAlterConfigOpAppend
		}
		one.Configs = append(one.Configs, s)
	}
	q.Resources = append(q.Resources, one)
	return q
}

// configuredGroup returns a group ID for a config request, or occasionally "".
func (a *Generator) configuredGroup() string {
	if a.draw.OneIn(8) {
		return ""
	}
	return a.anyGroupName()
}

// brokerName returns the broker's ID, "" for all brokers, or a malformed ID.
func (a *Generator) brokerName() string {
	self := strconv.Itoa(int(a.state.Broker.ID))
	return oneOf(a.draw, []string{self, self, self, "", "", "0" + self, "broker"})
}

// replaceGroupSettings generates an AlterConfigs that replaces all of a group's settings.
func (a *Generator) replaceGroupSettings() kmsg.Request {
	q := kmsg.NewPtrAlterConfigsRequest()
	one := kmsg.NewAlterConfigsRequestResource()
	one.ResourceType, one.ResourceName = kmsg.ConfigResourceTypeGroupConfig, a.configuredGroup()
	if a.draw.OneIn(8) {
		one.ResourceType = kmsg.ConfigResourceTypeBrokerLogger
	}
	for range a.draw.Below(3) {
		s := kmsg.NewAlterConfigsRequestResourceConfig()
		name, value := a.groupSetting()
		s.Name, s.Value = name, &value
		one.Configs = append(one.Configs, s)
	}
	q.Resources = append(q.Resources, one)
	return q
}

// describeRareResources generates a DescribeConfigs for resources other than topics.
func (a *Generator) describeRareResources() kmsg.Request {
	q := kmsg.NewPtrDescribeConfigsRequest()
	q.IncludeSynonyms = a.draw.OneIn(2)
	for range 1 + a.draw.Below(3) {
		one := kmsg.NewDescribeConfigsRequestResource()
		one.ResourceType, one.ResourceName = kmsg.ConfigResourceTypeGroupConfig, a.configuredGroup()
		switch a.draw.Below(6) {
		case 0:
			one.ResourceType, one.ResourceName = kmsg.ConfigResourceTypeBrokerLogger, a.brokerName()
		case 1:
			one.ResourceType = kmsg.ConfigResourceTypeClientMetrics
		case 2:
			one.ResourceType, one.ResourceName = kmsg.ConfigResourceTypeBroker, ""
		}
		q.Resources = append(q.Resources, one)
	}
	return q
}

// chooseReplicas generates a CreateTopics with a manual replica assignment, usually an invalid one.
func (a *Generator) chooseReplicas() kmsg.Request {
	q := kmsg.NewPtrCreateTopicsRequest()
	q.TimeoutMillis = enoughMillis
	one := kmsg.NewCreateTopicsRequestTopic()
	one.Topic = fmt.Sprint(a.state.Prefix, "topic-", a.draw.Below(topicsMax))
	if a.draw.OneIn(8) {
		one.Topic = kafka.MetadataTopic
	}
	one.NumPartitions, one.ReplicationFactor = -1, -1
	switch a.draw.Below(6) {
	case 0:
		one.NumPartitions = 1
	case 1:
		one.ReplicationFactor = 1
	}
	self := int32(a.state.Broker.ID)
	for i := range 1 + int32(a.draw.Below(3)) {
		replicas := oneOf(a.draw, [][]int32{{self}, {self}, {self}, {self}, {self, self}, {self + 1}, {}})
		if a.draw.OneIn(6) {
			i = int32(a.draw.Below(3)) // duplicates or skips a partition
		}
		one.ReplicaAssignment = append(one.ReplicaAssignment,
			kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: i, Replicas: replicas})
	}
	q.Topics = append(q.Topics, one)
	return q
}

// growTooMuch generates a validate-only CreatePartitions around the partition limit.
func (a *Generator) growTooMuch() kmsg.Request {
	q := kmsg.NewPtrCreatePartitionsRequest()
	q.TimeoutMillis, q.ValidateOnly = enoughMillis, true
	one := kmsg.NewCreatePartitionsRequestTopic()
	one.Topic, one.Count = a.topicName(), partitionsPerRequestMax+int32(a.draw.Below(8))
	q.Topics = append(q.Topics, one)
	return q
}

// deleteTwice generates a DeleteTopics that identifies a topic twice: by name, ID or both, in one
// entry or several.
func (a *Generator) deleteTwice() kmsg.Request {
	q := kmsg.NewPtrDeleteTopicsRequest()
	q.TimeoutMillis = enoughMillis
	name, id := a.topicName(), a.topicID()
	for _, t := range a.state.Topics {
		if t.Name == name && !t.ID.IsZero() {
			id = t.ID
		}
	}
	byName, byID := kmsg.NewDeleteTopicsRequestTopic(), kmsg.NewDeleteTopicsRequestTopic()
	byName.Topic, byID.TopicID = &name, id
	byBoth := byName
	byBoth.TopicID = id
	q.Topics = oneOf(a.draw, [][]kmsg.DeleteTopicsRequestTopic{{byName, byID}, {byID, byName},
		{byName, byName}, {byID, byID}, {byBoth}, {kmsg.NewDeleteTopicsRequestTopic()},
		{byName, byID, byID}, {byName, byName, byID}})
	return q
}

// mixTopics generates a Metadata request with topic IDs, one of them duplicated, and one topic
// name. Only version 12 and later accept it.
func (a *Generator) mixTopics() kmsg.Request {
	q := kmsg.NewPtrMetadataRequest()
	for i := range 4 {
		one, name := kmsg.NewMetadataRequestTopic(), a.topicName()
		one.Topic, one.TopicID = &name, a.topicID()
		switch i {
		case 1:
			one.TopicID = [16]byte{}
		case 3:
			one = q.Topics[0]
		}
		q.Topics = append(q.Topics, one)
	}
	return q
}

// nameIfOld copies the topic names to TopicNames, the field that versions before 6 use instead of
// Topics.
func nameIfOld(q *kmsg.DeleteTopicsRequest) {
	for _, t := range q.Topics {
		if q.Version < 6 && t.Topic != nil {
			q.TopicNames = append(q.TopicNames, *t.Topic)
		}
	}
}
