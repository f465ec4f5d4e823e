package checks

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
)

// timerSlack allows for timeouts that are rounded to milliseconds.
const timerSlack = 5 * time.Millisecond

// watchedGroup tracks what could make a coordinator rebalance one group.
type watchedGroup struct {
	// session and rebalance are the members' timeouts. A share group has no rebalance timeout.
	session, rebalance time.Duration
	// topics are the names of the topics that members have subscribed to.
	topics  []string
	members map[string]*member
	// changes are the requests to join, leave or resubscribe that may yet take effect.
	changes []*call
	// epochs lists the last committed rebalance and all later ones. Only the consumer and share
	// protocols have them.
	epochs []epoch
	// classicTopics is the digest of the topics at the last rebalance if that was a classic one, and
	// otherwise 0. A group can migrate to the consumer protocol without a rebalance.
	classicTopics uint64
	// deferred holds the logged causes that are accepted as they are, because they complete a change
	// that may have been requested long before.
	deferred map[string]bool
	// rebalancedAt is when the last rebalance began.
	rebalancedAt kafka.Instant
	// expiredAt holds, by node, the time of a member's timeout whose step may still be running.
	expiredAt map[int]kafka.Instant
	// incomplete is an epoch that may not reflect an earlier change, so that another may follow it.
	incomplete int32
	// generations lists the classic generations in which a member has yet to complete SyncGroup.
	generations []*generation
}

// epoch is a group epoch and a digest of the metadata of the group's topics at its start.
type epoch struct {
	number int32
	topics uint64
}

// generation is a classic generation on one coordinator.
type generation struct {
	node, members int
	number        int32
	began         kafka.Instant
	synced        []string
}

// member is what the requests with one member ID have established.
type member struct {
	// subscription is the subscription that the coordinator is known to have, or "".
	subscription string
	// regex is set if the member subscribes by regular expression.
	regex bool
	// pattern is the last regular expression that the coordinator has confirmed.
	pattern string
	// renewedAt is when the last successful heartbeat was sent, and renewedBy the node that got it.
	renewedAt kafka.Instant
	renewedBy int
	// behindSince is when the member may have fallen behind the group, which starts its rebalance
	// timeout. It is kafka.Never while the member is known to be at the group's epoch.
	behindSince kafka.Instant
	// pendingHeartbeats counts the classic heartbeats that have no response and may still arrive.
	pendingHeartbeats int
}

// message is the part of a membership request that matters here.
type message struct {
	member string
	// changes is set if the request may start a rebalance, whatever its subscription.
	changes bool
	// topics and regex are nil if the request leaves them unchanged.
	topics []string
	regex  *string
}

func messageOf(request kmsg.Request) message {
	switch q := request.(type) {
	case *kmsg.HeartbeatRequest:
		return message{member: q.MemberID}
	case *kmsg.JoinGroupRequest:
		return message{member: q.MemberID, changes: true}
	case *kmsg.SyncGroupRequest:
		// The group rebalances if the leader's assignment cannot be stored.
		return message{member: q.MemberID, changes: len(q.GroupAssignment) > 0}
	case *kmsg.LeaveGroupRequest:
		return message{member: q.MemberID, changes: true}
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return message{q.MemberID, q.MemberEpoch <= 0, q.SubscribedTopicNames, q.SubscribedTopicRegex}
	case *kmsg.ShareGroupHeartbeatRequest:
		return message{q.MemberID, q.MemberEpoch <= 0, q.SubscribedTopicNames, nil}
	}
	return message{}
}

// subscription returns a canonical form of the subscription, or "" if the request has none.
func (m message) subscription() (text string) {
	if m.topics == nil && m.regex == nil {
		return ""
	}
	for _, name := range slices.Sorted(slices.Values(m.topics)) {
		text += name + ","
	}
	if text += "/"; m.regex != nil {
		text += *m.regex
	}
	return text
}

// confirmation returns whether a response confirms the membership, and the member's epoch if the
// response has one.
func confirmation(response kmsg.Response) (ok bool, epoch int32) {
	switch r := response.(type) {
	case *kmsg.HeartbeatResponse:
		return r.ErrorCode == 0, -1
	case *kmsg.ConsumerGroupHeartbeatResponse:
		return r.ErrorCode == 0 && r.MemberEpoch > 0, r.MemberEpoch
	case *kmsg.ShareGroupHeartbeatResponse:
		return r.ErrorCode == 0 && r.MemberEpoch > 0, r.MemberEpoch
	}
	return false, -1
}

func (g *watchedGroup) member(id string) *member {
	if g.members[id] == nil {
		g.members[id] = &member{renewedBy: -1}
	}
	return g.members[id]
}

// sent records a request.
func (g *watchedGroup) sent(one *call) {
	q := messageOf(one.request)
	m := g.member(q.member)
	for _, name := range q.topics {
		if !slices.Contains(g.topics, name) {
			g.topics = append(g.topics, name)
		}
	}
	m.regex = m.regex || q.regex != nil
	if text := q.subscription(); q.changes || text != "" && text != m.subscription {
		g.changes = append(g.changes, one)
		m.subscription, m.behindSince = "", min(m.behindSince, one.sent)
	}
	if _, classic := one.request.(*kmsg.HeartbeatRequest); classic {
		// In a consumer group, a classic member may have to rejoin within the same epoch: once a
		// deferred assignment is computed, or another member releases its partitions. Its rebalance
		// timeout then starts with the first heartbeat that fails.
		if m.pendingHeartbeats++; len(g.epochs) > 0 {
			m.behindSince = min(m.behindSince, one.sent)
		}
	}
}

// received records a response.
func (g *watchedGroup) received(one *call, response kmsg.Response) {
	g.changes = slices.DeleteFunc(g.changes, func(other *call) bool { return other == one })
	q := messageOf(one.request)
	if sync, ok := response.(*kmsg.SyncGroupResponse); ok && sync.ErrorCode == 0 {
		g.synced(one.node, one.request.(*kmsg.SyncGroupRequest).Generation, q.member)
	}
	if _, classic := response.(*kmsg.HeartbeatResponse); classic {
		g.member(q.member).pendingHeartbeats--
	}
	ok, number := confirmation(response)
	if !ok {
		return
	}
	m := g.member(q.member)
	m.renewedAt, m.renewedBy = one.sent, one.node
	if one.sent > g.expiredAt[one.node] {
		delete(g.expiredAt, one.node)
	}
	if q.regex != nil && *q.regex != m.pattern {
		// As in Kafka, a new expression does not raise the epoch. The next check of the topics does,
		// because those of the old expression are gone. A static member may inherit the old one.
		replaces := m.pattern != "" || g.rebalancedAt < one.sent
		if replaces && len(g.epochs) > 0 {
			g.incomplete = g.epochs[len(g.epochs)-1].number
		}
		m.pattern = *q.regex
	}
	// An earlier request of the member that got no response may still arrive, and replace the
	// subscription.
	overtaken := slices.ContainsFunc(g.changes, func(other *call) bool {
		return messageOf(other.request).member == q.member
	})
	if text := q.subscription(); text != "" && !overtaken {
		m.subscription = text
	}
	if i := slices.IndexFunc(g.epochs, func(e epoch) bool { return e.number == number }); i >= 0 {
		g.epochs = g.epochs[i:] // the response shows that this epoch is committed
	}
	// A classic member learns of a rebalance from an error. Any other has reached the group's epoch
	// only if no later one has begun.
	current := number < 0 || len(g.epochs) > 0 &&
		!slices.ContainsFunc(g.epochs, func(e epoch) bool { return e.number > number })
	if current && one.sent > g.rebalancedAt && !overtaken && !m.regex {
		m.behindSince = kafka.Never
		if m.pendingHeartbeats > 0 && len(g.epochs) > 0 {
			m.behindSince = one.sent // a delayed heartbeat may yet start the rebalance timeout
		}
	}
}

// synced records a successful SyncGroup.
func (g *watchedGroup) synced(node int, number int32, id string) {
	g.generations = slices.DeleteFunc(g.generations, func(one *generation) bool {
		if one.node == node && one.number == number && !slices.Contains(one.synced, id) {
			one.synced = append(one.synced, id)
		}
		return len(one.synced) >= one.members
	})
}

// mayExpire reports whether a member can have missed its session or rebalance timeout at a node.
func (g *watchedGroup) mayExpire(id string, node int, now kafka.Instant) bool {
	m, now := g.member(id), now.Plus(timerSlack)
	return m.renewedBy != node || now >= m.renewedAt.Plus(g.session) ||
		g.rebalance > 0 && m.behindSince != kafka.Never &&
			now >= m.behindSince.Plus(min(g.rebalance, g.session))
}

// hasCause reports whether a node has a reason to rebalance the group now. topics is the digest of
// the node's metadata.
func (g *watchedGroup) hasCause(node int, now kafka.Instant, topics uint64) bool {
	overdue := func(one *generation) bool {
		return one.node == node && now.Plus(timerSlack) >= one.began.Plus(min(g.rebalance, g.session))
	}
	outdated := func(e epoch) bool { return e.topics != topics || e.number == g.incomplete }
	return g.membersChange(node) || slices.ContainsFunc(g.generations, overdue) ||
		slices.ContainsFunc(g.epochs, outdated)
}

// membersChange reports whether a node may be adding, updating or removing a member.
func (g *watchedGroup) membersChange(node int) bool {
	_, expired := g.expiredAt[node]
	return expired || slices.ContainsFunc(g.changes, func(one *call) bool { return one.node == node })
}

// expired records that a member has timed out at a node.
func (g *watchedGroup) expired(node int, now kafka.Instant) {
	if g.expiredAt == nil {
		g.expiredAt = map[int]kafka.Instant{}
	}
	g.expiredAt[node] = now
}

// rebalanced records the start of a rebalance at a node. next has the number 0 for a classic group.
func (g *watchedGroup) rebalanced(node int, now kafka.Instant, next epoch) {
	// A step that yields keeps the metadata from its start, so it can miss a concurrent change.
	topicsChanged := len(g.epochs) > 0 && g.epochs[len(g.epochs)-1].topics != next.topics
	if topicsChanged && g.membersChange(node) {
		g.incomplete = next.number
	}
	delete(g.expiredAt, node)
	g.rebalancedAt = now
	if next.number > 0 {
		g.epochs, g.classicTopics = append(g.epochs, next), 0
	} else {
		g.epochs, g.classicTopics = nil, next.topics
	}
	g.generations = slices.DeleteFunc(g.generations,
		func(one *generation) bool { return one.node == node })
	for _, m := range g.members { // the order has no effect
		m.behindSince = min(m.behindSince, now)
	}
}
