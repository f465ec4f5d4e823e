package member

import (
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check/groups"
	"odradek/sim/chance"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// classic is a member's state in the classic protocol.
type classic struct {
	// protocol is the assignor chosen by the last JoinGroup.
	protocol string
	// leader is set if the member is the group leader.
	leader bool
	// latest forces the latest JoinGroup version, the only one in which a returning static member
	// learns that it is the leader (KIP-814).
	latest bool
	// counts holds the partition counts that the leader's last assignment used.
	counts []PartitionCount
	beats  int
}

// The group's protocol type and the assignors that a member supports.
const (
	protocolType        = "consumer"
	protocolRange       = "range"
	protocolRoundRobin  = "roundrobin"
	protocolCooperative = "cooperative-sticky"
)

// metadataCheckInterval is the number of heartbeats between the leader's checks for new partitions.
const metadataCheckInterval = 8

// join revokes the member's partitions if the protocol is eager, and takes part in a rebalance.
func (m *Member) join(t *task.Task, op *chance.Stream) {
	if m.Protocol == Eager && len(m.claims) > 0 {
		m.CommitAll(t, op)
		m.releaseAll()
	}
	if m.dead || !m.connect(t, op) {
		return
	}
	low := int16(0)
	switch {
	case m.classic.latest:
		low = 9
	case m.Instance != "":
		low = 5
	}
	request := kmsg.NewPtrJoinGroupRequest()
	request.SetVersion(between(op, low, 9))
	request.Group, request.MemberID, request.InstanceID = string(m.Group), string(m.id), m.instance()
	request.SessionTimeoutMillis = int32(m.Session.Milliseconds())
	request.RebalanceTimeoutMillis = int32(m.Rebalance.Milliseconds())
	request.ProtocolType = protocolType
	for _, name := range m.assignors(op) {
		one := kmsg.NewJoinGroupRequestProtocol()
		one.Name, one.Metadata = name, m.subscription()
		request.Protocols = append(request.Protocols, one)
	}
	index, response := m.call(t, op, groups.Joins, m.epoch, request)
	result, ok := response.(*kmsg.JoinGroupResponse)
	if !ok {
		return
	}
	code := kafka.ErrorCode(result.ErrorCode)
	id := m.id
	if code == kafka.None || code == kafka.ErrMemberIDRequired {
		id = groups.MemberID(result.MemberID)
		if request.MemberID == "" && !m.Record.isNew(id) {
			m.Complain("JoinGroup returned member ID %s, which reuses an earlier random suffix", id)
		}
	}
	m.recordResponse(index, id, code, groups.Epoch(result.Generation))
	switch {
	case code == kafka.None:
		m.id = id
		m.sync(t, op, result)
	case code == kafka.ErrMemberIDRequired && m.id == "":
		m.id = id
	case code == kafka.ErrGroupMaxSizeReached:
		t.Sleep(retryPause)
	case !m.handleError(t, code):
		m.Complain("JoinGroup v%d returned unexpected error %v", request.Version, code)
	}
}

// Refresh makes a classic member rejoin. This repairs two problems of static membership that can
// otherwise persist indefinitely:
//   - A leader that restarts and rejoins with an older JoinGroup version does not learn that it is
//     the leader, and stops checking for new partitions.
//   - A member that restarts after revoking a partition, but before rejoining, leaves that
//     partition unassigned.
func (m *Member) Refresh() {
	m.classic.latest = true
	if m.Protocol != Consumer && m.epoch > 0 {
		m.joining = true
	}
}

// assignors returns the names of the member's assignors, in order of preference.
func (m *Member) assignors(op *chance.Stream) []string {
	switch {
	case m.Protocol == Cooperative:
		return []string{protocolCooperative}
	case op.OneIn(2):
		return []string{protocolRange, protocolRoundRobin}
	}
	return []string{protocolRoundRobin, protocolRange}
}

// subscription returns the encoded subscription for the leader.
func (m *Member) subscription() []byte {
	metadata := kmsg.NewConsumerMemberMetadata()
	metadata.Version = 3
	metadata.Generation = int32(m.epoch)
	for _, topic := range m.subscribed {
		metadata.Topics = append(metadata.Topics, topic.Name)
		owned := kmsg.NewConsumerMemberMetadataOwnedPartition()
		owned.Topic = topic.Name
		for _, c := range m.claims {
			if c.Topic == topic {
				owned.Partitions = append(owned.Partitions, int32(c.Partition))
			}
		}
		if len(owned.Partitions) > 0 {
			metadata.OwnedPartitions = append(metadata.OwnedPartitions, owned)
		}
	}
	return metadata.AppendTo(nil)
}

// sync sends SyncGroup to complete a rebalance.
func (m *Member) sync(t *task.Task, op *chance.Stream, joined *kmsg.JoinGroupResponse) {
	low := int16(0)
	if m.Instance != "" {
		low = 3
	}
	request := kmsg.NewPtrSyncGroupRequest()
	request.SetVersion(between(op, low, 5))
	request.Group, request.MemberID = string(m.Group), joined.MemberID
	request.InstanceID, request.Generation = m.instance(), joined.Generation
	m.classic.protocol = ""
	if joined.Protocol != nil {
		m.classic.protocol = *joined.Protocol
	}
	request.ProtocolType, request.Protocol = kmsg.StringPtr(protocolType), &m.classic.protocol
	m.classic.leader = joined.LeaderID == joined.MemberID
	if m.classic.leader && !joined.SkipAssignment {
		m.classic.counts = m.CountPartitions(t, op)
		request.GroupAssignment = m.assign(joined)
	}
	m.setEpoch(groups.Epoch(joined.Generation))
	index, response := m.call(t, op, groups.Syncs, m.epoch, request)
	result, ok := response.(*kmsg.SyncGroupResponse)
	if !ok {
		m.releaseAll() // the outcome is unknown, so the member's partitions may have been reassigned
		return
	}
	code := kafka.ErrorCode(result.ErrorCode)
	m.recordResponse(index, m.id, code, m.epoch)
	if code == kafka.None {
		m.joining = false
		m.next = t.Now().Plus(m.Heartbeat)
		m.adopt(t, op, result.MemberAssignment)
		return
	}
	m.releaseAll()
	// The group may have been converted to the consumer protocol since JoinGroup. The coordinator then
	// expects the member's first assignor, and returns INCONSISTENT_GROUP_PROTOCOL if JoinGroup
	// selected another.
	changed := code == kafka.ErrInconsistentGroupProtocol && m.Migrates
	if !changed && !m.handleError(t, code) {
		m.Complain("SyncGroup v%d returned unexpected error %v", request.Version, code)
	}
}

// adopt applies the assignment of a new generation.
func (m *Member) adopt(t *task.Task, op *chance.Stream, assignment []byte) {
	given, err := parseAssignment(assignment)
	if err != nil {
		m.Complain("SyncGroup returned a malformed assignment: %v", err)
		return
	}
	wanted := map[kafka.TopicPartition]bool{}
	var fresh []*Claim
	for _, one := range given {
		topic, known := m.topicNamed(one.topic)
		if !known {
			m.Complain("SyncGroup assigned a partition of unsubscribed topic %s", one.topic)
			return
		}
		p := kafka.TopicPartition{Topic: topic.ID, Partition: one.partition}
		wanted[p] = true
		if m.claimed(p) == nil {
			fresh = append(fresh, &Claim{Topic: topic, Partition: one.partition})
		}
	}
	var leaving []*Claim
	for _, c := range m.claims {
		m.end(c)
		if wanted[c.partition()] {
			m.begin(c)
		} else {
			leaving = append(leaving, c)
		}
	}
	if len(leaving) > 0 {
		m.commit(t, op, leaving)
		if m.dead || m.epoch == 0 {
			return // the commit response showed that the member was removed
		}
		for _, c := range leaving {
			m.removeClaim(c)
		}
		m.joining = true // rejoin so that the revoked partitions are reassigned
	}
	for _, c := range fresh {
		m.claim(c.Topic, c.Partition)
	}
}

// removeClaim removes a claim whose ownership period has already been recorded as ended. release
// would overwrite that end time with the current time, so removeClaim restores it.
func (m *Member) removeClaim(c *Claim) {
	end := m.Record.Tenures[c.tenure].End
	m.release(c)
	m.Record.Tenures[c.tenure].End = end
}

// sendHeartbeat sends a Heartbeat, or triggers a rebalance if the leader finds that partition
// counts have changed.
func (m *Member) sendHeartbeat(t *task.Task, op *chance.Stream) {
	m.next = t.Now().Plus(m.Heartbeat)
	m.classic.beats++
	if m.classic.leader && m.classic.beats%metadataCheckInterval == 0 {
		if counts := m.CountPartitions(t, op); len(counts) > 0 && !sameCounts(counts, m.classic.counts) {
			m.joining = true
			return
		}
	}
	low := int16(0)
	if m.Instance != "" {
		low = 3
	}
	request := kmsg.NewPtrHeartbeatRequest()
	request.SetVersion(between(op, low, 4))
	request.Group, request.MemberID, request.InstanceID = string(m.Group), string(m.id), m.instance()
	request.Generation = int32(m.epoch)
	index, response := m.call(t, op, groups.Beats, m.epoch, request)
	result, ok := response.(*kmsg.HeartbeatResponse)
	if !ok {
		return
	}
	code := kafka.ErrorCode(result.ErrorCode)
	m.recordResponse(index, m.id, code, m.epoch)
	if code != kafka.None && !m.handleError(t, code) {
		m.Complain("Heartbeat v%d returned unexpected error %v", request.Version, code)
	}
}

// leaveClassic sends LeaveGroup, even for a static member. A real static member stops without
// sending it, which Drop models.
func (m *Member) leaveClassic(t *task.Task, op *chance.Stream) {
	low := int16(0)
	if m.Instance != "" {
		low = 3
	}
	request := kmsg.NewPtrLeaveGroupRequest()
	request.SetVersion(between(op, low, 5))
	request.Group, request.MemberID = string(m.Group), string(m.id)
	one := kmsg.NewLeaveGroupRequestMember()
	one.MemberID, one.InstanceID = string(m.id), m.instance()
	request.Members = append(request.Members, one)
	index, response := m.call(t, op, groups.Leaves, m.epoch, request)
	result, ok := response.(*kmsg.LeaveGroupResponse)
	if !ok {
		return
	}
	code := kafka.ErrorCode(result.ErrorCode)
	if code == kafka.None && request.Version >= 3 {
		if len(result.Members) != 1 {
			m.Complain("LeaveGroup for one member returned %d entries", len(result.Members))
			return
		}
		code = kafka.ErrorCode(result.Members[0].ErrorCode)
	}
	m.recordResponse(index, m.id, code, m.epoch)
	if code != kafka.None && !m.handleError(t, code) {
		m.Complain("LeaveGroup v%d returned unexpected error %v", request.Version, code)
	}
}
