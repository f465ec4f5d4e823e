package share

import (
	"cmp"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator/group/assign"
	"odradek/core/coordinator/group/internal/namelist"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

// A member that waits for its first partitions gets a short heartbeat interval. The interval
// doubles with each heartbeat, so that an unavailable share coordinator does not cause a flood of
// requests.
const (
	pollIntervalMin  = 50 * time.Millisecond
	pollDoublingsMax = 10
)

// heartbeat is the state of the group as it will be after one heartbeat's records.
type heartbeat struct {
	*Call
	g        *Group
	memberID string
	// names is the member's subscription.
	names                  []string
	epoch, assignmentEpoch kafka.MemberEpoch
	target                 assign.Set
	// initializing is set if the group waits for the share coordinator.
	initializing bool
}

// Heartbeat handles a request that has passed ValidateHeartbeat. A join creates the group.
func (g *Group) Heartbeat(c *Call, q *kmsg.ShareGroupHeartbeatRequest) (
	*kmsg.ShareGroupHeartbeatResponse, *Rejection) {
	if rejected := g.admit(c, q.MemberID, kafka.MemberEpoch(q.MemberEpoch)); rejected != nil {
		return nil, rejected
	}
	response := q.ResponseKind().(*kmsg.ShareGroupHeartbeatResponse)
	response.MemberID, response.MemberEpoch = &q.MemberID, q.MemberEpoch
	if kafka.MemberEpoch(q.MemberEpoch) == kafka.LeaveEpoch {
		c.Decision.Write(g.memberTombstones(q.MemberID)...)
		g.membersRemoved(c, "member left", q.MemberID)
		return response, nil
	}
	m, known := g.members.Get(q.MemberID)
	if known {
		m.deadline = c.Now.Plus(c.Settings.SessionTimeout)
		g.wakeBy(m.deadline)
	} else {
		m = &member{}
	}
	h := heartbeat{Call: c, g: g, memberID: q.MemberID, epoch: g.epoch(),
		assignmentEpoch: g.assignmentEpoch()}
	h.target, _ = g.targets.Get(q.MemberID)
	h.updateMember(m, q)
	switch {
	case !known:
		h.updateGroup("member joined")
	case !namelist.Equal(h.names, m.SubscribedTopicNames):
		h.updateGroup("subscription changed")
	case !g.isSettled(c.Topics):
		h.updateGroup("")
	}
	assigned, changed := h.reconcile()
	response.MemberEpoch = int32(h.assignmentEpoch)
	response.HeartbeatIntervalMillis = int32(h.interval(m, len(assigned) > 0).Milliseconds())
	if changed || q.SubscribedTopicNames != nil {
		response.Assignment = &kmsg.ShareGroupHeartbeatResponseAssignment{}
		for _, t := range assigned {
			response.Assignment.TopicPartitions = append(response.Assignment.TopicPartitions,
				kmsg.ShareGroupHeartbeatResponseAssignmentTopicPartition{TopicID: t.TopicID,
					Partitions: int32s(t.Partitions)})
		}
	}
	return response, nil
}

// updateMember writes the member's metadata if the request changes it. Null means unchanged.
func (h *heartbeat) updateMember(m *member, q *kmsg.ShareGroupHeartbeatRequest) {
	h.names = m.SubscribedTopicNames
	if q.SubscribedTopicNames != nil {
		h.names, _ = h.g.lists.Find(namelist.Sorted(q.SubscribedTopicNames))
	}
	sameRack := q.RackID == nil || m.RackID != nil && *m.RackID == *q.RackID
	if sameRack && m.ClientID == h.Client.ID && m.ClientHost == h.Client.Host &&
		namelist.Equal(h.names, m.SubscribedTopicNames) {
		return
	}
	h.Decision.Write(h.g.memberRecord(h.memberID, memberMetadata{RackID: cmp.Or(q.RackID, m.RackID),
		ClientID: h.Client.ID, ClientHost: h.Client.Host, SubscribedTopicNames: h.names}))
}

// updateGroup updates the group epoch, the target assignment and the record of which topics have
// state in the share coordinator. A nonempty cause, which is logged, forces a new epoch.
func (h *heartbeat) updateGroup(cause string) {
	g := h.g
	summary, states := h.summarize()
	hash, assignable := summary.hash, summary.assignable
	switch {
	case cause != "":
	case g.metadata == nil || g.metadata.MetadataHash != hash:
		cause = "topic metadata changed"
	case h.assignmentEpoch >= h.epoch && !assignable.Equal(g.targeted(h.Call)):
		cause = "partitions initialized"
	}
	if cause != "" {
		h.epoch++
		g.rebalance(h.Call, h.epoch, hash, cause)
	}
	// The assignment interval exists to limit partition movement. The first assignment moves nothing,
	// so it is not delayed.
	first := len(assignable) > 0 && !g.hasTargets()
	if h.assignmentEpoch < h.epoch && (first || h.assignmentDelay() == 0) {
		h.retarget(assignable)
	}
	g.writeStates(h.Call, states)
	h.initializing = summary.initializing
	g.settled = len(h.Decision.Records) == 0 && h.assignmentEpoch >= h.epoch && !h.initializing
	g.settledAt = h.Topics.Version()
}

// reconcile moves the member to its target assignment and returns its partitions.
func (h *heartbeat) reconcile() (assigned []record.TopicPartitions, changed bool) {
	old := h.g.currentOf(h.memberID)
	if old.MemberEpoch == h.assignmentEpoch && h.epoch == h.g.epoch() {
		return old.AssignedPartitions, false
	}
	// The target may predate a subscription change, so drop the topics no longer subscribed to.
	next, target := old, restrict(h.target, h.names, h.Topics)
	next.AssignedPartitions = encodeSet(target)
	changed = !target.Equal(decodeSet(old.AssignedPartitions))
	if old.MemberEpoch != h.assignmentEpoch {
		next.PreviousMemberEpoch, next.MemberEpoch = old.MemberEpoch, h.assignmentEpoch
	}
	if changed || next.MemberEpoch != old.MemberEpoch {
		h.Decision.Write(h.g.currentRecord(h.memberID, &next))
	}
	return next.AssignedPartitions, changed
}

// interval returns the time until the member's next heartbeat.
func (h *heartbeat) interval(m *member, hasPartitions bool) time.Duration {
	interval := h.Settings.HeartbeatInterval
	switch {
	case hasPartitions:
		m.polls = 0
	case h.initializing:
		interval = min(interval, pollIntervalMin<<m.polls)
		m.polls = min(m.polls+1, pollDoublingsMax)
	case h.assignmentEpoch < h.epoch:
		interval = min(interval, max(h.assignmentDelay(), pollIntervalMin))
	}
	return interval
}
