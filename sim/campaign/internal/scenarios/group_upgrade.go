package scenarios

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/coordinators"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/client"
)

// This scenario creates two situations that random faults rarely produce:
//
//   - A topic grows after a classic group's rebalance, and the group's static member rejoins with
//     the consumer protocol and the same subscription. It must get all partitions.
//   - The broker restarts, and the first read of each group coordinator fails. The group must
//     become available without another restart.
const (
	// lateName is the name of the topic, the group, its member and the client.
	lateName = "late-group"
	// lateTimeoutMillis is the member's session and rebalance timeout.
	lateTimeoutMillis = 30_000
)

// upgradingMember is the scenario's client.
type upgradingMember struct{ topicAdmin }

// UpgradeGroup runs the group upgrade scenario.
func UpgradeGroup(r *harness.Run) {
	m := &upgradingMember{topicAdmin{Actor: r.AddScripted(lateName), topics: map[string]*fullTopic{}}}
	m.Do("a classic group becomes a consumer group", func(t *task.Task) {
		if m.create(t, lateName); m.topics[lateName] != nil {
			m.joinClassic(t)
			m.grow(t, lateName)
			m.joinAsConsumer(t)
		}
	})
	if r.World.Failure() != nil {
		return
	}
	n := r.Cluster.Brokers[0]
	failed, stopped := map[int64]bool{}, false
	r.OnEvent(func(_ *harness.Node, e harness.Event) {
		loads := e.Kind == coordinators.Loads && e.Subject == kafka.ConsumerOffsetsTopic
		if loads && !stopped && !failed[e.A] {
			failed[e.A] = true
			n.FailNextRead(fmt.Sprintf("%s-%d", e.Subject, e.A))
		}
	})
	n.Restart(shape.Kill)
	m.Do("a group is served after a read has failed while it was loaded", func(t *task.Task) {
		q := kmsg.NewPtrOffsetFetchRequest()
		q.Version, q.Group = 5, lateName
		callCoordinator(m, t, q, func(a *kmsg.OffsetFetchResponse) int16 { return a.ErrorCode })
		m.Client.Close()
	})
	stopped = true
	r.World.DropAims()
}

// joinClassic creates a classic group, whose only member assigns the only partition to itself.
func (m *upgradingMember) joinClassic(t *task.Task) {
	subscription := kmsg.ConsumerMemberMetadata{Topics: []string{lateName}}
	join := kmsg.NewPtrJoinGroupRequest()
	join.Version, join.Group, join.InstanceID = 5, lateName, kmsg.StringPtr(lateName)
	join.SessionTimeoutMillis, join.RebalanceTimeoutMillis = lateTimeoutMillis, lateTimeoutMillis
	join.ProtocolType = "consumer"
	join.Protocols = []kmsg.JoinGroupRequestProtocol{
		{Name: "range", Metadata: subscription.AppendTo(nil)}}
	joined := callCoordinator(m, t, join, func(a *kmsg.JoinGroupResponse) int16 { return a.ErrorCode })
	assignment := kmsg.ConsumerMemberAssignment{
		Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: lateName, Partitions: []int32{0}}}}
	sync := kmsg.NewPtrSyncGroupRequest()
	sync.Version, sync.Group, sync.InstanceID = 3, lateName, join.InstanceID
	sync.MemberID, sync.Generation = joined.MemberID, joined.Generation
	sync.GroupAssignment = []kmsg.SyncGroupRequestGroupAssignment{
		{MemberID: joined.MemberID, MemberAssignment: assignment.AppendTo(nil)}}
	callCoordinator(m, t, sync, func(a *kmsg.SyncGroupResponse) int16 { return a.ErrorCode })
}

// joinAsConsumer replaces the classic member with one that has the same instance ID and uses the
// consumer protocol. No revocation is needed, so the first response must assign all partitions.
func (m *upgradingMember) joinAsConsumer(t *task.Task) {
	q := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	q.Version, q.Group, q.MemberID, q.InstanceID = 1, lateName, lateName, kmsg.StringPtr(lateName)
	q.RebalanceTimeoutMillis, q.SubscribedTopicNames = lateTimeoutMillis, []string{lateName}
	q.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	response := callCoordinator(m, t, q,
		func(a *kmsg.ConsumerGroupHeartbeatResponse) int16 { return a.ErrorCode })
	got := 0
	if a := response.Assignment; a != nil && len(a.Topics) == 1 {
		got = len(a.Topics[0].Partitions)
	}
	if want := m.topics[lateName].partitions; got != want {
		m.Violation("G-UpgradeAssigns", "A group that changes its protocol assigns all partitions.",
			"the only member of a group is assigned %d of %d partitions", got, want)
	}
}

// callCoordinator retries a request until the group coordinator responds. An error fails the run.
func callCoordinator[R kmsg.Response](m *upgradingMember, t *task.Task, request kmsg.Request,
	codeOf func(R) int16) R {
	for ; ; t.Sleep(client.RetryPause) {
		conn := m.Client.Coordinator(t, lateName, 3)
		if conn == nil {
			continue
		}
		_, response := conn.Call(t, request)
		conn.Close()
		reply, ok := response.(R)
		if !ok || harness.IsNoCoordinator(kafka.ErrorCode(codeOf(reply))) {
			continue
		}
		if code := kafka.ErrorCode(codeOf(reply)); code != kafka.None {
			m.Fail("%s returned %v", kmsg.NameForKey(request.Key()), code)
		}
		return reply
	}
}
