package groups

import (
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/wire"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// nextRequest chooses a member's next request.
func (f *fuzzer) nextRequest(op *chance.Stream, m *groupMember) kmsg.Request {
	var q kmsg.Request
	switch kind := op.Below(24); {
	case f.profile.heavy && m.consumer && m.id != "" && len(f.members) > 3 && op.OneIn(3):
		q = f.leave(op, m)
	case m.id == "" || kind < 2:
		q = f.join(op, m, m.consumer != op.OneIn(8))
	case kind == 2:
		q = f.commit(op, m)
	case kind == 3:
		q = f.leave(op, m)
	case kind == 4:
		q = f.adminRequest(op)
	case m.consumer:
		q = f.heartbeat(op, m)
	case kind < 12:
		q = f.syncGroup(op, m)
	case kind < 18:
		q = f.join(op, m, false)
	default:
		beat := kmsg.NewPtrHeartbeatRequest()
		beat.Group, beat.MemberID, beat.InstanceID = f.name, m.id, m.instance
		beat.Generation = m.epoch
		q = beat
	}
	return f.versioned(op, q)
}

// versioned sets a random version on a request.
func (f *fuzzer) versioned(op *chance.Stream, q kmsg.Request) kmsg.Request {
	api, _ := wire.Lookup(q.Key())
	q.SetVersion(harness.DrawVersion(op, api.ServedFrom, api.Max))
	return q
}

// someTopics returns random topic names, sometimes including an unknown one.
func (f *fuzzer) someTopics(op *chance.Stream) []string {
	names := []string{}
	for _, one := range f.Run.Ledger.Usable() {
		if op.OneIn(2) {
			names = append(names, one.Name)
		}
	}
	if op.OneIn(8) {
		names = append(names, "unknown")
	}
	return names
}

// instance chooses an instance ID for a static member, or nil.
func (f *fuzzer) instance(op *chance.Stream, m *groupMember) *string {
	if m.instance != nil && !op.OneIn(16) {
		return m.instance
	}
	if !op.OneIn(4) {
		return nil
	}
	return kmsg.StringPtr(fmt.Sprint("instance-", op.Below(2)))
}

// join builds a request to join with the consumer or the classic protocol.
func (f *fuzzer) join(op *chance.Stream, m *groupMember, consumer bool) kmsg.Request {
	if consumer {
		q := kmsg.NewPtrConsumerGroupHeartbeatRequest()
		q.Group, q.MemberID, q.InstanceID = f.name, m.id, f.instance(op, m)
		if m.id == "" {
			q.MemberID = fmt.Sprint("member-", op.Below(joinedMax))
		}
		if f.subscribe(op, q); op.OneIn(16) {
			q.SubscribedTopicNames, q.SubscribedTopicRegex = nil, nil
		}
		q.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
		return q
	}
	q := kmsg.NewPtrJoinGroupRequest()
	q.Group, q.MemberID, q.InstanceID = f.name, m.id, f.instance(op, m)
	q.SessionTimeoutMillis = []int32{100, 300, 1000, 5000}[op.Below(4)]
	if op.OneIn(16) {
		q.SessionTimeoutMillis = []int32{99, 1 << 30}[op.Below(2)] // outside the allowed range
	}
	q.RebalanceTimeoutMillis = 50 * int32(1+op.Below(5))
	q.ProtocolType = f.profile.protocolType
	if op.OneIn(16) {
		q.ProtocolType = "connect"
	}
	names := []string{"range", "sticky", "own"}
	if op.OneIn(8) {
		names = names[1:]
	}
	for _, name := range names[:1+op.Below(2)] {
		p := kmsg.NewJoinGroupRequestProtocol()
		p.Name, p.Metadata = name, f.subscription(op, m)
		q.Protocols = append(q.Protocols, p)
	}
	return q
}

// classicConsumers is the protocol type of consumers.
const classicConsumers = "consumer"

// subscription returns a classic member's subscription, which is sometimes malformed.
func (f *fuzzer) subscription(op *chance.Stream, m *groupMember) []byte {
	metadata := kmsg.NewConsumerMemberMetadata()
	metadata.Version, metadata.Topics = harness.DrawVersion(op, 0, 3), f.someTopics(op)
	if op.OneIn(4) {
		metadata.Rack = kmsg.StringPtr([]string{"", "rack-0", "\xff"}[op.Below(3)])
	}
	for _, one := range f.Run.Ledger.Usable() {
		if m.id != "" && op.OneIn(4) {
			metadata.OwnedPartitions = append(metadata.OwnedPartitions,
				kmsg.ConsumerMemberMetadataOwnedPartition{Topic: one.Name, Partitions: []int32{0}})
		}
	}
	if f.profile.heavy {
		metadata.UserData = make([]byte, f.Run.Shape.MessageBytesMax/5)
	}
	whole := metadata.AppendTo(nil)
	if !op.OneIn(12) {
		return whole
	}
	return [][]byte{nil, {0}, {0xff, 0xff, 0, 0}, {0, 1, 0xff, 0xff, 0xff, 0xff},
		{0, 0, 0, 0, 0, 1, 0, 9, 'x'}, {0, 0, 0, 0, 0, 2, 0, 2, 'x', 'x'},
		whole[:len(whole)-1]}[op.Below(7)]
}

// subscribe chooses a subscription for the consumer protocol.
func (f *fuzzer) subscribe(op *chance.Stream, q *kmsg.ConsumerGroupHeartbeatRequest) {
	q.RebalanceTimeoutMillis = 50 * int32(1+op.Below(5))
	q.SubscribedTopicNames = f.someTopics(op)
	if op.OneIn(3) {
		q.SubscribedTopicRegex = kmsg.StringPtr(drawRegex(op))
	}
	if f.profile.slow {
		q.SubscribedTopicRegex = kmsg.StringPtr(slowRegex(op))
	}
	if op.OneIn(4) {
		q.ServerAssignor = kmsg.StringPtr([]string{"range", "uniform", "own"}[op.Below(3)])
	}
	if op.OneIn(4) {
		q.RackID = kmsg.StringPtr("rack-0")
	}
}

// drawRegex chooses a regular expression, which may be invalid or too expensive.
func drawRegex(op *chance.Stream) string {
	return []string{"stable-.*", ".*", "", "stable-(0|1)", "x{3}", "(", "[z-a]",
		strings.Repeat("(", 2000), "(abcdefghijklmnopq){1000}", "((a{100}){100}){100}",
		strings.Repeat("a", 5000)}[op.Below(11)]
}

// heartbeat builds a ConsumerGroupHeartbeat request.
func (f *fuzzer) heartbeat(op *chance.Stream, m *groupMember) kmsg.Request {
	q := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	q.Group, q.MemberID, q.MemberEpoch, q.InstanceID = f.name, m.id, m.epoch, m.instance
	kind := op.Below(12)
	if f.profile.slow {
		kind %= 4
	}
	switch kind {
	case 0:
		f.subscribe(op, q)
	case 1, 4:
		q.MemberEpoch--
	case 2:
		q.MemberID = fmt.Sprint("member-", op.Below(joinedMax))
	case 3:
		q.MemberEpoch = -3 // an invalid epoch
	}
	if q.Topics = m.owned; kind == 4 || op.OneIn(8) {
		q.Topics = nil // null means that the owned partitions are unchanged
	} else if m.owned == nil {
		q.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	}
	return q
}

// syncGroup builds a SyncGroup request with assignments for all members, as a group leader would
// send.
func (f *fuzzer) syncGroup(op *chance.Stream, m *groupMember) kmsg.Request {
	q := kmsg.NewPtrSyncGroupRequest()
	q.Group, q.MemberID, q.Generation, q.InstanceID = f.name, m.id, m.epoch, m.instance
	q.ProtocolType, q.Protocol = &f.profile.protocolType, m.protocol
	if op.OneIn(8) {
		q.ProtocolType = kmsg.StringPtr([]string{classicConsumers, "connect"}[op.Below(2)])
	}
	if op.OneIn(8) {
		q.Protocol = kmsg.StringPtr([]string{"range", "own"}[op.Below(2)])
	}
	odd := op.OneIn(12)
	for i, other := range f.members {
		part := kmsg.NewConsumerMemberAssignment()
		for _, one := range f.Run.Ledger.Usable() {
			if op.OneIn(2) {
				part.Topics = append(part.Topics, kmsg.ConsumerMemberAssignmentTopic{Topic: one.Name,
					Partitions: []int32{int32(i)}})
			}
		}
		if f.profile.custom {
			part.UserData = []byte("own")
		}
		assignment := kmsg.NewSyncGroupRequestGroupAssignment()
		assignment.MemberID, assignment.MemberAssignment = other.id, part.AppendTo(nil)
		if odd {
			part.UserData = []byte("own")
			assignment.MemberAssignment = [][]byte{nil, {0}, {0xff, 0xff}, part.AppendTo(nil),
				make([]byte, f.Run.Shape.MessageBytesMax)}[op.Below(5)]
		}
		q.GroupAssignment = append(q.GroupAssignment, assignment)
	}
	return q
}

// leave builds a request that removes members by member ID or instance ID.
func (f *fuzzer) leave(op *chance.Stream, m *groupMember) kmsg.Request {
	if m.consumer && !op.OneIn(4) {
		q := kmsg.NewPtrConsumerGroupHeartbeatRequest()
		q.Group, q.MemberID, q.MemberEpoch, q.InstanceID = f.name, m.id, -1, m.instance
		if m.instance != nil && op.OneIn(2) {
			q.MemberEpoch = -2
		}
		return q
	}
	q := kmsg.NewPtrLeaveGroupRequest()
	q.Group, q.MemberID = f.name, m.id
	leaving := kmsg.NewLeaveGroupRequestMember()
	leaving.MemberID, leaving.InstanceID = m.id, m.instance
	if m.instance != nil && op.OneIn(2) {
		leaving.MemberID = ""
	}
	q.Members = append(q.Members, leaving)
	if len(f.members) > 1 && op.OneIn(2) {
		other := f.members[op.Below(uint64(len(f.members)))] // possibly one with a request in flight
		leaving.MemberID, leaving.InstanceID = other.id, other.instance
		q.Members = append(q.Members, leaving)
	}
	return q
}

// commit builds an offset commit, sometimes with oversized metadata.
func (f *fuzzer) commit(op *chance.Stream, m *groupMember) kmsg.Request {
	q := kmsg.NewPtrOffsetCommitRequest()
	q.Group, q.MemberID, q.Generation, q.InstanceID = f.name, m.id, m.epoch, m.instance
	for _, one := range f.Run.Ledger.Usable() {
		part := kmsg.NewOffsetCommitRequestTopic()
		part.Topic, part.TopicID = one.Name, one.ID
		for p := range int32(op.Below(4)) {
			at := kmsg.NewOffsetCommitRequestTopicPartition()
			at.Partition, at.Offset = p, int64(op.Below(100))
			if op.OneIn(8) {
				letter := []string{"x", "\U0001F40C"}[op.Below(2)]
				long := strings.Repeat(letter, min(1000<<op.Below(6), wire.TextBytesMax/len(letter)))
				at.Metadata = &long
			}
			part.Partitions = append(part.Partitions, at)
		}
		q.Topics = append(q.Topics, part)
	}
	return q
}

// adminRequest builds an admin request for the group.
func (f *fuzzer) adminRequest(op *chance.Stream) kmsg.Request {
	switch op.Below(8) {
	case 3:
		q := kmsg.NewPtrShareGroupDescribeRequest()
		q.GroupIDs = []string{f.name, ""}
		return q
	case 4:
		q := kmsg.NewPtrStreamsGroupDescribeRequest()
		q.Groups = []string{f.name, ""}
		return q
	case 0:
		q := kmsg.NewPtrDeleteGroupsRequest()
		q.Groups = []string{f.name, f.name}
		return q
	case 1:
		q := kmsg.NewPtrOffsetDeleteRequest()
		q.Group = f.name
		for _, one := range f.Run.Ledger.Usable() {
			part := kmsg.NewOffsetDeleteRequestTopic()
			part.Topic = one.Name
			part.Partitions = []kmsg.OffsetDeleteRequestTopicPartition{{Partition: 0}, {Partition: 99}}
			q.Topics = append(q.Topics, part)
		}
		return q
	case 2:
		q := kmsg.NewPtrDescribeGroupsRequest()
		q.Groups = []string{f.name}
		return q
	}
	q := kmsg.NewPtrConsumerGroupDescribeRequest()
	q.Groups = []string{f.name}
	return q
}
