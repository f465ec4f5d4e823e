package storage

import (
	"encoding/binary"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
	"odradek/sim/client"
)

// groupMembers is the membership of a group that Kafka wrote. After the takeover the members keep
// sending heartbeats, as if they had only reconnected.
type groupMembers struct {
	ids []string
	// epoch is the member epoch for the consumer protocol, or the generation for the classic one.
	epoch int32
	// unsettled is set if the broker may force the members to rejoin, or the group may have been
	// deleted.
	unsettled bool
	// lastHeartbeat is when all members last sent a heartbeat or began their sessions.
	lastHeartbeat kafka.Instant
	// assignment is the consumer protocol member's assignment.
	assignment []kmsg.ConsumerGroupHeartbeatResponseAssignmentTopic
}

// contentOf returns a record with the given key and value.
func contentOf(key, value []byte) client.Content { return client.Content{Key: key, Value: value} }

// appendUnknown writes records of types that this broker does not know.
func (w *logWriter) appendUnknown() {
	w.appendAll(nil, 0, contentOf([]byte{0, 98, 0, 1, 'g'}, []byte{0, 0}),
		contentOf([]byte{0, 99}, nil))
}

// appendGroup writes a group's records other than offsets.
func (w *logWriter) appendGroup(g *kafkaGroup) {
	switch g.kind {
	case classicMembers:
		w.appendClassic(g)
	case consumerMembers:
		w.appendConsumers(g)
	case shareGroup:
		w.appendOther(11, g.id, []byte(groupEpochValue))
		w.appendOther(11, "taken-gone", []byte(groupEpochValue))
		w.appendOther(11, "taken-gone", nil)
	case streamsGroup:
		w.appendOther(17, g.id, []byte(groupEpochValue))
	}
}

// groupEpochValue is the value of a share or streams group's metadata record: version 0, epoch 1,
// a zero metadata hash and no tags.
const groupEpochValue = "\x00\x00" + "\x00\x00\x00\x01" +
	"\x00\x00\x00\x00\x00\x00\x00\x00" + "\x00"

// appendOther writes the metadata record or tombstone of a share or streams group.
func (w *logWriter) appendOther(kind uint16, id string, value []byte) {
	key := binary.BigEndian.AppendUint16(nil, kind)
	key = binary.BigEndian.AppendUint16(key, uint16(len(id)))
	w.appendAll(nil, 0, contentOf(append(key, id...), value))
}

// appendClassic writes a classic group's metadata record in a random version.
func (w *logWriter) appendClassic(g *kafkaGroup) {
	g.members = groupMembers{ids: []string{"member-1", "member-2"}, epoch: 7}
	key := kmsg.NewGroupMetadataKey()
	key.Version, key.Group = 2, g.id
	value := kmsg.NewGroupMetadataValue()
	value.Version = int16(w.draw.Below(5))
	value.ProtocolType, value.Generation = "consumer", g.members.epoch
	value.Protocol, value.Leader = kmsg.StringPtr("range"), &g.members.ids[0]
	value.CurrentStateTimestamp = int64(w.at)
	// versions 0 and 1 lack the state timestamp, so the group may expire
	g.members.unsettled = value.Version < 2
	subscription := kmsg.NewConsumerMemberMetadata()
	subscription.Topics = []string{takenPrefix}
	for _, id := range g.members.ids {
		m := kmsg.NewGroupMetadataValueMember()
		m.MemberID, m.ClientID, m.ClientHost = id, "a client", "/somewhere"
		m.SessionTimeoutMillis, m.RebalanceTimeoutMillis = takenSessionMillis, 1000
		if w.draw.OneIn(4) {
			m.RebalanceTimeoutMillis = -1 // -1 means that the record has no rebalance timeout
		}
		m.Subscription = subscription.AppendTo(nil)
		assignment := kmsg.NewConsumerMemberAssignment()
		m.Assignment = assignment.AppendTo(nil)
		value.Members = append(value.Members, m)
	}
	w.appendAll(nil, 0, contentOf(key.AppendTo(nil), value.AppendTo(nil)))
}

const (
	// takenSession is the session timeout of classic members.
	takenSession       = 30 * time.Second
	takenSessionMillis = int32(takenSession / time.Millisecond)
	// takenRegex is the consumer protocol member's regular expression subscription.
	takenRegex = takenPrefix + "-c.*"
)

// appendConsumers writes a consumer protocol group as Kafka 4.0 did. The group has one member,
// which subscribes by name and by regular expression. The records also include a tombstone for a
// former member, whose other records compaction has removed.
func (w *logWriter) appendConsumers(g *kafkaGroup) {
	const epoch = 5
	topic := kafka.TopicID{201}
	has := kmsg.NewConsumerGroupHeartbeatResponseAssignmentTopic()
	has.TopicID, has.Partitions = topic, []int32{0}
	g.members = groupMembers{ids: []string{"member-1"}, epoch: epoch,
		assignment: []kmsg.ConsumerGroupHeartbeatResponseAssignmentTopic{has}}
	id, regex := g.members.ids[0], takenRegex
	state := int8(0)
	if w.draw.OneIn(4) {
		// an unknown member state, as a newer Kafka release might write
		state, g.members.unsettled = 9, true
	}
	first := []kafka.Partition{0}
	all := []record.Record{
		&record.ConsumerGroupMemberMetadata{GroupID: g.id, MemberID: id,
			Value: &record.ConsumerGroupMemberMetadataValue{ClientID: "a client", ClientHost: "/somewhere",
				SubscribedTopicNames: []string{takenPrefix}, SubscribedTopicRegex: &regex,
				RebalanceTimeoutMs: 60_000}},
		&record.ConsumerGroupPartitionMetadata{GroupID: g.id,
			Value: &record.ConsumerGroupPartitionMetadataValue{Topics: []record.TopicMetadata{{
				TopicID: topic, TopicName: takenPrefix, NumPartitions: 1,
				PartitionMetadata: []record.PartitionMetadata{{Racks: []string{"a"}}}}}}},
		&record.ConsumerGroupMetadata{GroupID: g.id,
			Value: &record.ConsumerGroupMetadataValue{Epoch: epoch}},
		&record.ConsumerGroupTargetAssignmentMember{GroupID: g.id, MemberID: id,
			Value: &record.ConsumerGroupTargetAssignmentMemberValue{
				TopicPartitions: []record.TopicPartitions{{TopicID: topic, Partitions: first}}}},
		&record.ConsumerGroupTargetAssignmentMetadata{GroupID: g.id,
			Value: &record.ConsumerGroupTargetAssignmentMetadataValue{AssignmentEpoch: epoch}},
		&record.ConsumerGroupCurrentMemberAssignment{GroupID: g.id, MemberID: id,
			Value: &record.ConsumerGroupCurrentMemberAssignmentValue{MemberEpoch: epoch,
				PreviousMemberEpoch: epoch - 1, State: state,
				AssignedPartitions: []record.AssignedPartitions{{TopicID: topic, Partitions: first}}}},
		&record.ConsumerGroupTargetAssignmentMember{GroupID: g.id, MemberID: "gone"},
	}
	if w.draw.OneIn(2) {
		all = append(all, &record.ConsumerGroupRegularExpression{GroupID: g.id, RegularExpression: regex,
			Value: &record.ConsumerGroupRegularExpressionValue{Topics: []string{takenPrefix + "-compacted"},
				Version: 1, Timestamp: w.at}})
	}
	var contents []client.Content
	for _, r := range all {
		contents = append(contents, contentOf(r.AppendKey(nil), r.AppendValue(nil)))
	}
	w.appendAll(nil, 0, contents...)
}
