package generate

import (
	"fmt"
	"strings"

	"odradek/sim/chance"
	"odradek/sim/model"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// longestText is the maximum length of a protocol string in bytes.
const longestText = 1<<15 - 1

// settingsTooMany is a number of dynamic broker settings that exceeds the broker's limit.
const settingsTooMany = 1100

// Limits generates a request that hits one of Odradek's own limits or triggers one specific error.
// The request changes nothing.
func Limits(draw *chance.Stream, state *model.Kafka) kmsg.Request {
	a := &Generator{draw: draw, state: state}
	switch draw.Below(8) {
	case 0:
		q := kmsg.NewPtrDescribeTopicPartitionsRequest()
		q.ResponsePartitionLimit = 10
		q.Topics = []kmsg.DescribeTopicPartitionsRequestTopic{{Topic: a.topicName()}}
		cursor := kmsg.NewDescribeTopicPartitionsRequestCursor()
		cursor.Topic, cursor.Partition = q.Topics[0].Topic, -1
		q.Cursor = &cursor
		return asSent(q)
	case 1:
		q := kmsg.NewPtrUpdateFeaturesRequest()
		q.Version, q.TimeoutMillis = 1+int16(draw.Below(2)), enoughMillis
		one := kmsg.NewUpdateFeaturesRequestFeatureUpdate()
		one.Feature, one.UpgradeType = "group.version", int8(2+draw.Below(2))
		q.FeatureUpdates = append(q.FeatureUpdates, one)
		return asSent(q)
	case 2:
		q := kmsg.NewPtrCreateTopicsRequest()
		q.Version, q.TimeoutMillis, q.ValidateOnly = 5+int16(draw.Below(3)), enoughMillis, true
		one := kmsg.NewCreateTopicsRequestTopic()
		one.Topic = oneOf(draw, []string{".", "..", fmt.Sprint(state.Prefix, "topic-0")})
		one.NumPartitions, one.ReplicationFactor = 1, 1
		s := kmsg.NewCreateTopicsRequestTopicConfig()
		name, value := a.oddTopicSetting()
		s.Name, s.Value = name, &value
		one.Configs = append(one.Configs, s)
		q.Topics = append(q.Topics, one)
		return asSent(q)
	}
	return asSent(a.alterAtLimits())
}

// alterAtLimits generates a validate-only config change.
func (a *Generator) alterAtLimits() kmsg.Request {
	q := kmsg.NewPtrIncrementalAlterConfigsRequest()
	q.Version, q.ValidateOnly = int16(a.draw.Below(2)), true
	one := kmsg.NewIncrementalAlterConfigsRequestResource()
	one.ResourceType, one.ResourceName = kmsg.ConfigResourceTypeBroker, a.brokerName()
	setting, count := a.oddBrokerSetting, 1
	if a.draw.OneIn(3) {
		one.ResourceType, one.ResourceName = kmsg.ConfigResourceTypeTopic, a.topicName()
		setting = a.oddTopicSetting
	} else if a.draw.OneIn(8) {
		count = settingsTooMany
	}
	for i := range count {
		s := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
		name, value := setting()
		if i > 0 {
			name, value = fmt.Sprint(a.state.Prefix, "plugin-", i), "x"
		}
		s.Name, s.Value = name, &value
		if count == 1 && a.draw.OneIn(3) {
			s.Op = kmsg.IncrementalAlterConfigOpAppend
		}
		one.Configs = append(one.Configs, s)
	}
	q.Resources = append(q.Resources, one)
	return q
}

// padded prefixes a value with spaces, usually up to the maximum string length. The spaces do not
// change the value's meaning.
func (a *Generator) padded(value string) string {
	if a.draw.OneIn(4) {
		return " " + value
	}
	return strings.Repeat(" ", longestText-len(value)) + value
}

// oddTopicSetting returns a topic setting with an unusual value or length.
func (a *Generator) oddTopicSetting() (name, value string) {
	switch a.draw.Below(3) {
	case 0:
		return "leader.replication.throttled.replicas",
			oneOf(a.draw, []string{"0-1", "0:1,x:1", "0:", ","})
	case 1:
		return "cleanup.policy", a.padded("delete")
	}
	return "segment.ms", a.padded("1000000")
}

// oddBrokerSetting returns a broker setting and value. The setting is either dynamic or one that
// the broker rejects with a specific error message.
func (a *Generator) oddBrokerSetting() (name, value string) {
	one := oneOf(a.draw, [][2]string{{"log.roll.ms", "0"}, {"log.retention.ms", "0"},
		{"log.roll.ms", "1000000"}, {"max.connections.per.ip", "0"}, {"compression.gzip.level", "3"},
		{"compression.gzip.level", "much"}, {"message.max.bytes", a.padded("1000000")},
		{"log.cleanup.policy", a.padded("delete")}, {"log.cleanup.policy", a.padded("compact")},
		{"num.io.threads", "8"}, {"ssl.keystore.filename", "/here"}, {"segment.ms", "1"},
		{"consumer.session.timeout.ms", "1"}, {"log.retention.m", "1"},
		{"leader.replication.throttled.rate", "-1"}, {a.state.Prefix + "plugin", a.padded("any")}})
	return one[0], one[1]
}
