package consumer

import (
	"encoding/binary"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator/group/assign"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
	"odradek/core/wire"
)

// ClassicProtocolType is the protocol type of classic consumers. A classic member of a consumer
// group must have this type, because the metadata of other types contains no subscription.
const ClassicProtocolType = "consumer"

// classicVersionMax is the latest known version of the embedded consumer protocol. Later versions
// only append fields. Source: Kafka, ConsumerProtocol.
const classicVersionMax = 3

// subscriptionOf parses a classic member's subscription.
func subscriptionOf(raw []byte) (subscription kmsg.ConsumerMemberMetadata, ok bool) {
	if len(raw) < 2 || int16(binary.BigEndian.Uint16(raw)) < 0 {
		return subscription, false
	}
	subscription = kmsg.NewConsumerMemberMetadata()
	if subscription.ReadFrom(raw) != nil {
		return subscription, false
	}
	for i, topic := range subscription.Topics {
		subscription.Topics[i] = validText(topic)
	}
	if subscription.Rack != nil {
		*subscription.Rack = validText(*subscription.Rack)
	}
	return subscription, true
}

// validText repairs invalid UTF-8 in a string from a classic member's metadata, as package wire
// does for the strings of a request. Topic names that are only looked up need no repair, because an
// invalid name matches no topic either way.
func validText(text string) string {
	if utf8.ValidString(text) {
		return text
	}
	return string(wire.DecodeText([]byte(text)))
}

// reportedOwned returns the partitions that a classic member reports as owned, omitting unknown
// topics. A version 0 subscription has no such field (KIP-429), but those members revoke all
// partitions before joining, so the empty result is correct.
func reportedOwned(subscription *kmsg.ConsumerMemberMetadata, topics Topics) *reported {
	var held []assign.TopicPartitions
	for _, t := range subscription.OwnedPartitions {
		if id, found := topics.TopicID(t.Topic); found {
			held = append(held, assign.TopicPartitions{Topic: id, Partitions: toPartitions(t.Partitions)})
		}
	}
	return &reported{assign.MakeSet(held)}
}

// assignmentOf parses the assignment from a classic leader, omitting unknown topics. Empty input is
// an empty assignment. userData reports whether the assignor added custom data, which an upgrade
// would lose.
func assignmentOf(raw []byte, topics Topics) (set assign.Set, userData, ok bool) {
	if len(raw) == 0 {
		return nil, false, true
	}
	if len(raw) < 2 || int16(binary.BigEndian.Uint16(raw)) < 0 {
		return nil, false, false
	}
	assignment := kmsg.NewConsumerMemberAssignment()
	if assignment.ReadFrom(raw) != nil {
		return nil, false, false
	}
	var held []assign.TopicPartitions
	for _, t := range assignment.Topics {
		if id, found := topics.TopicID(t.Topic); found {
			held = append(held, assign.TopicPartitions{Topic: id, Partitions: toPartitions(t.Partitions)})
		}
	}
	return assign.MakeSet(held), len(assignment.UserData) > 0, true
}

// assignmentBytes encodes a classic member's assignment in the version of its subscription.
func assignmentBytes(set assign.Set, subscription []byte, topics Topics) []byte {
	assignment := kmsg.NewConsumerMemberAssignment()
	if len(subscription) >= 2 {
		version := int16(binary.BigEndian.Uint16(subscription))
		assignment.Version = min(max(version, 0), classicVersionMax)
	}
	for _, t := range set {
		name, found := topics.TopicName(t.Topic)
		if !found {
			continue
		}
		topic := kmsg.NewConsumerMemberAssignmentTopic()
		topic.Topic, topic.Partitions = name, plainPartitions(t.Partitions)
		assignment.Topics = append(assignment.Topics, topic)
	}
	return assignment.AppendTo(nil)
}

func toPartitions(plain []int32) []kafka.Partition {
	partitions := make([]kafka.Partition, len(plain))
	for i, p := range plain {
		partitions[i] = kafka.Partition(p)
	}
	return partitions
}

// protocol returns a classic member's preferred protocol, with its metadata.
func (m *member) protocol() record.ClassicProtocol {
	if !m.classic() || len(m.ClassicMemberMetadata.SupportedProtocols) == 0 {
		return record.ClassicProtocol{}
	}
	return m.ClassicMemberMetadata.SupportedProtocols[0]
}
