package groupfuzz

import (
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/wire"
	"odradek/sim/campaign/internal/rpc"
	"odradek/sim/chance"
)

// nextRequest chooses a member's next request.
func (j *fuzzer) nextRequest(op *chance.Stream, m *groupMember) kmsg.Request {
	var q kmsg.Request
	switch kind := op.Below(24); {
	case j.profile.heavy && m.consumer && m.id != "" && len(j.members) > 3 && op.OneIn(3):
		q = j.leave(op, m)
	case m.id == "" || kind < 2:
		q = j.join(op, m, m.consumer != op.OneIn(8))
	case kind == 2:
		q = j.commit(op, m)
	case kind == 3:
		q = j.leave(op, m)
	case kind == 4:
		q = j.adminRequest(op)
	case m.consumer:
		q = j.heartbeat(op, m)
	case kind < 12:
		q = j.syncGroup(op, m)
	case kind < 18:
		q = j.join(op, m, false)
	default:
		beat := kmsg.NewPtrHeartbeatRequest()
		beat.Group, beat.MemberID, beat.InstanceID = j.name, m.id, m.instance
		beat.Generation = m.epoch
		q = beat
	}
	return j.versioned(op, q)
}

// versioned picks a version of a request.
func (j *fuzzer) versioned(op *chance.Stream, q kmsg.Request) kmsg.Request {
	api, _ := wire.Lookup(q.Key())
	q.SetVersion(rpc.DrawVersion(op, api.ServedFrom, api.Max))
	return q
}

// someTopics picks names of topics, of which some may be unknown.
func (j *fuzzer) someTopics(op *chance.Stream) []string {
	names := []string{}
	for _, one := range j.Run.Ledger.Usable() {
		if op.OneIn(2) {
			names = append(names, one.Name)
		}
	}
	if op.OneIn(8) {
		names = append(names, "unknown")
	}
	return names
}

// instance picks the name of a static member, or nil.
func (j *fuzzer) instance(op *chance.Stream, m *groupMember) *string {
	if m.instance != nil && !op.OneIn(16) {
		return m.instance
	}
	if !op.OneIn(4) {
		return nil
	}
	return kmsg.StringPtr(fmt.Sprint("instance-", op.Below(2)))
}

// join has a member join by one of the protocols.
func (j *fuzzer) join(op *chance.Stream, m *groupMember, consumer bool) kmsg.Request {
	if consumer {
		q := kmsg.NewPtrConsumerGroupHeartbeatRequest()
		q.Group, q.MemberID, q.InstanceID = j.name, m.id, j.instance(op, m)
		if m.id == "" {
			q.MemberID = fmt.Sprint("member-", op.Below(joinedMax))
		}
		if j.subscribe(op, q); op.OneIn(16) {
			q.SubscribedTopicNames, q.SubscribedTopicRegex = nil, nil
		}
		q.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
		return q
	}
	q := kmsg.NewPtrJoinGroupRequest()
	q.Group, q.MemberID, q.InstanceID = j.name, m.id, j.instance(op, m)
	q.SessionTimeoutMillis = []int32{100, 300, 1000, 5000}[op.Below(4)]
	if op.OneIn(16) {
		q.SessionTimeoutMillis = []int32{99, 1 << 30}[op.Below(2)] // which is not allowed
	}
	q.RebalanceTimeoutMillis = 50 * int32(1+op.Below(5))
	q.ProtocolType = j.profile.protocolType
	if op.OneIn(16) {
		q.ProtocolType = "connect"
	}
	names := []string{"range", "sticky", "own"}
	if op.OneIn(8) {
		names = names[1:]
	}
	for _, name := range names[:1+op.Below(2)] {
		p := kmsg.NewJoinGroupRequestProtocol()
		p.Name, p.Metadata = name, j.subscription(op, m)
		q.Protocols = append(q.Protocols, p)
	}
	return q
}

// classicConsumers is the protocol type of consumers.
const classicConsumers = "consumer"

// subscription returns a classic member's subscription, which is sometimes malformed.
func (j *fuzzer) subscription(op *chance.Stream, m *groupMember) []byte {
	said := kmsg.NewConsumerMemberMetadata()
	said.Version, said.Topics = rpc.DrawVersion(op, 0, 3), j.someTopics(op)
	if op.OneIn(4) {
		said.Rack = kmsg.StringPtr([]string{"", "rack-0", "\xff"}[op.Below(3)])
	}
	for _, one := range j.Run.Ledger.Usable() {
		if m.id != "" && op.OneIn(4) {
			said.OwnedPartitions = append(said.OwnedPartitions,
				kmsg.ConsumerMemberMetadataOwnedPartition{Topic: one.Name, Partitions: []int32{0}})
		}
	}
	if j.profile.heavy {
		said.UserData = make([]byte, j.Run.Shape.MessageBytesMax/5)
	}
	whole := said.AppendTo(nil)
	if !op.OneIn(12) {
		return whole
	}
	return [][]byte{nil, {0}, {0xff, 0xff, 0, 0}, {0, 1, 0xff, 0xff, 0xff, 0xff},
		{0, 0, 0, 0, 0, 1, 0, 9, 'x'}, {0, 0, 0, 0, 0, 2, 0, 2, 'x', 'x'},
		whole[:len(whole)-1]}[op.Below(7)]
}

// subscribe chooses a subscription for the consumer protocol.
func (j *fuzzer) subscribe(op *chance.Stream, q *kmsg.ConsumerGroupHeartbeatRequest) {
	q.RebalanceTimeoutMillis = 50 * int32(1+op.Below(5))
	q.SubscribedTopicNames = j.someTopics(op)
	if op.OneIn(3) {
		q.SubscribedTopicRegex = kmsg.StringPtr(drawRegex(op))
	}
	if j.profile.slow {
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

// heartbeat picks a heartbeat of the consumer protocol.
func (j *fuzzer) heartbeat(op *chance.Stream, m *groupMember) kmsg.Request {
	q := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	q.Group, q.MemberID, q.MemberEpoch, q.InstanceID = j.name, m.id, m.epoch, m.instance
	kind := op.Below(12)
	if j.profile.slow {
		kind %= 4
	}
	switch kind {
	case 0:
		j.subscribe(op, q)
	case 1, 4:
		q.MemberEpoch--
	case 2:
		q.MemberID = fmt.Sprint("member-", op.Below(joinedMax))
	case 3:
		q.MemberEpoch = -3 // which means nothing
	}
	if q.Topics = m.has; kind == 4 || op.OneIn(8) {
		q.Topics = nil // as before
	} else if m.has == nil {
		q.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	}
	return q
}

// syncGroup builds a SyncGroup request. The leader's contains the assignments.
func (j *fuzzer) syncGroup(op *chance.Stream, m *groupMember) kmsg.Request {
	q := kmsg.NewPtrSyncGroupRequest()
	q.Group, q.MemberID, q.Generation, q.InstanceID = j.name, m.id, m.epoch, m.instance
	q.ProtocolType, q.Protocol = &j.profile.protocolType, m.protocol
	if op.OneIn(8) {
		q.ProtocolType = kmsg.StringPtr([]string{classicConsumers, "connect"}[op.Below(2)])
	}
	if op.OneIn(8) {
		q.Protocol = kmsg.StringPtr([]string{"range", "own"}[op.Below(2)])
	}
	odd := op.OneIn(12)
	for i, other := range j.members {
		part := kmsg.NewConsumerMemberAssignment()
		for _, one := range j.Run.Ledger.Usable() {
			if op.OneIn(2) {
				part.Topics = append(part.Topics, kmsg.ConsumerMemberAssignmentTopic{Topic: one.Name,
					Partitions: []int32{int32(i)}})
			}
		}
		if j.profile.custom {
			part.UserData = []byte("own")
		}
		gets := kmsg.NewSyncGroupRequestGroupAssignment()
		gets.MemberID, gets.MemberAssignment = other.id, part.AppendTo(nil)
		if odd {
			part.UserData = []byte("own")
			gets.MemberAssignment = [][]byte{nil, {0}, {0xff, 0xff}, part.AppendTo(nil),
				make([]byte, j.Run.Shape.MessageBytesMax)}[op.Below(5)]
		}
		q.GroupAssignment = append(q.GroupAssignment, gets)
	}
	return q
}

// leave removes members by member ID or instance ID.
func (j *fuzzer) leave(op *chance.Stream, m *groupMember) kmsg.Request {
	if m.consumer && !op.OneIn(4) {
		q := kmsg.NewPtrConsumerGroupHeartbeatRequest()
		q.Group, q.MemberID, q.MemberEpoch, q.InstanceID = j.name, m.id, -1, m.instance
		if m.instance != nil && op.OneIn(2) {
			q.MemberEpoch = -2
		}
		return q
	}
	q := kmsg.NewPtrLeaveGroupRequest()
	q.Group, q.MemberID = j.name, m.id
	goes := kmsg.NewLeaveGroupRequestMember()
	goes.MemberID, goes.InstanceID = m.id, m.instance
	if m.instance != nil && op.OneIn(2) {
		goes.MemberID = ""
	}
	q.Members = append(q.Members, goes)
	if len(j.members) > 1 && op.OneIn(2) {
		other := j.members[op.Below(uint64(len(j.members)))] // which may have a request in flight
		goes.MemberID, goes.InstanceID = other.id, other.instance
		q.Members = append(q.Members, goes)
	}
	return q
}

// commit builds an offset commit, sometimes with oversized metadata.
func (j *fuzzer) commit(op *chance.Stream, m *groupMember) kmsg.Request {
	q := kmsg.NewPtrOffsetCommitRequest()
	q.Group, q.MemberID, q.Generation, q.InstanceID = j.name, m.id, m.epoch, m.instance
	for _, one := range j.Run.Ledger.Usable() {
		part := kmsg.NewOffsetCommitRequestTopic()
		part.Topic, part.TopicID = one.Name, one.ID
		for p := range int32(op.Below(4)) {
			at := kmsg.NewOffsetCommitRequestTopicPartition()
			at.Partition, at.Offset = p, int64(op.Below(100))
			if op.OneIn(8) {
				long := strings.Repeat([]string{"x", "\U0001F40C"}[op.Below(2)], 1000<<op.Below(6))
				at.Metadata = &long
			}
			part.Partitions = append(part.Partitions, at)
		}
		q.Topics = append(q.Topics, part)
	}
	return q
}

// adminRequest builds an admin request for the group.
func (j *fuzzer) adminRequest(op *chance.Stream) kmsg.Request {
	switch op.Below(8) {
	case 3:
		q := kmsg.NewPtrShareGroupDescribeRequest()
		q.GroupIDs = []string{j.name, ""}
		return q
	case 4:
		q := kmsg.NewPtrStreamsGroupDescribeRequest()
		q.Groups = []string{j.name, ""}
		return q
	case 0:
		q := kmsg.NewPtrDeleteGroupsRequest()
		q.Groups = []string{j.name, j.name}
		return q
	case 1:
		q := kmsg.NewPtrOffsetDeleteRequest()
		q.Group = j.name
		for _, one := range j.Run.Ledger.Usable() {
			part := kmsg.NewOffsetDeleteRequestTopic()
			part.Topic = one.Name
			part.Partitions = []kmsg.OffsetDeleteRequestTopicPartition{{Partition: 0}, {Partition: 99}}
			q.Topics = append(q.Topics, part)
		}
		return q
	case 2:
		q := kmsg.NewPtrDescribeGroupsRequest()
		q.Groups = []string{j.name}
		return q
	}
	q := kmsg.NewPtrConsumerGroupDescribeRequest()
	q.Groups = []string{j.name}
	return q
}
