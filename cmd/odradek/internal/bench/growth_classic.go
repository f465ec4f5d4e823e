package bench

import (
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func growClassicMembers(t *trial) {
	t.startCoordinator(groupCoordinator)
	topics := t.createTopics(numbered("topic", 20), 1)
	conns := t.connect(t.size)
	members := make([]member, t.size)
	t.step("join")
	together(t.size, func(i int) { members[i] = conns[i].joinClassic(topics.names, t.size) })
	t.step("heartbeat")
	together(t.size, func(i int) {
		for range scriptRounds {
			conns[i].do(&kmsg.HeartbeatRequest{
				Version: 4, Group: fleet, MemberID: members[i].id, Generation: members[i].epoch})
		}
	})
	describe := func() int {
		request := &kmsg.DescribeGroupsRequest{Version: 5, Groups: []string{fleet}}
		return len(first(call[kmsg.DescribeGroupsResponse](t.admin, request).Groups).Members)
	}
	t.expect("members", t.size, describe())
	t.restartAnd(func() { t.expect("members", t.size, describe()) })
	t.step("leave")
	conns = t.connect(t.size)
	together(t.size, func(i int) {
		conns[i].do(&kmsg.LeaveGroupRequest{Version: 2, Group: fleet, MemberID: members[i].id})
	})
	t.await("members", 0, describe)
}

// joinClassic rejoins the group fleet until it is in a generation with the given size.
func (c *conn) joinClassic(topics []string, size int) member {
	subscription := (&kmsg.ConsumerMemberMetadata{Topics: topics}).AppendTo(nil)
	assignment := new(kmsg.ConsumerMemberAssignment).AppendTo(nil)
	join := &kmsg.JoinGroupRequest{Version: 5, Group: fleet, ProtocolType: "consumer",
		SessionTimeoutMillis: timeoutMillis, RebalanceTimeoutMillis: timeoutMillis,
		Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "range", Metadata: subscription}}}
	join.MemberID = call[kmsg.JoinGroupResponse](c, join, kerr.MemberIDRequired).MemberID
	for began := time.Now(); c.ok(); c.backOff(began) {
		joined := call[kmsg.JoinGroupResponse](c, join)
		if joined.LeaderID == join.MemberID && len(joined.Members) < size {
			continue
		}
		sync := &kmsg.SyncGroupRequest{
			Version: 3, Group: fleet, MemberID: join.MemberID, Generation: joined.Generation}
		for _, m := range joined.Members {
			sync.GroupAssignment = append(sync.GroupAssignment, kmsg.SyncGroupRequestGroupAssignment{
				MemberID: m.MemberID, MemberAssignment: assignment})
		}
		synced := call[kmsg.SyncGroupResponse](c, sync, kerr.RebalanceInProgress)
		if synced.ErrorCode == 0 {
			c.expect("bytes of assignment", len(assignment), len(synced.MemberAssignment))
			return member{id: join.MemberID, epoch: joined.Generation}
		}
	}
	return member{}
}
