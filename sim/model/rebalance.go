package model

import (
	"slices"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A rebalance of the classic protocol:
//
//	Empty --join--> PreparingRebalance --all joined--> CompletingRebalance --leader synced--> Stable
//	                     ^                                    |                                 |
//	                     +------ a member joins, leaves or misses heartbeats -------------------+

// InitialDelay is the delay before an empty group's first rebalance, which lets members that start
// together join one generation.
type InitialDelay struct {
	// Running is true during the delay.
	Running bool
	// Extended is true if a member joined during the delay, which then restarts.
	Extended bool
	// Millis is the length of the current delay. LeftMillis is how much more time further extensions
	// may add in total.
	Millis, LeftMillis int32
}

// rebalance starts a rebalance. If one is in progress, it completes the join phase once all members
// have joined.
func (k *Kafka) rebalance(m *Membership, at kafka.Instant) {
	if m.State == PreparingRebalance {
		k.maybeCompleteJoin(m, at)
		return
	}
	if m.State == CompletingRebalance {
		for _, one := range m.Members {
			one.Assignment = nil
			if one.Sync != nil {
				k.failWaiting(one, kafka.ErrRebalanceInProgress)
				one.renewSession(at)
			}
		}
	}
	for _, one := range m.Members {
		one.OwesSync = false
	}
	wasEmpty := m.State == Empty
	m.State, m.SyncUntil = PreparingRebalance, 0
	if wasEmpty {
		delay := int32(k.Broker.number("group.initial.rebalance.delay.ms"))
		m.Delay = InitialDelay{Running: true, Millis: delay,
			LeftMillis: max(m.rebalanceMillis()-delay, 0)}
		m.JoinUntil = after(at, delay)
		return
	}
	m.JoinUntil = after(at, m.rebalanceMillis())
	k.maybeCompleteJoin(m, at)
}

// rebalanceMillis returns the members' largest rebalance timeout.
func (m *Membership) rebalanceMillis() int32 {
	longest := int32(0)
	for _, one := range m.Members {
		longest = max(longest, one.RebalanceMillis)
	}
	return longest
}

// maybeCompleteJoin completes the join phase if all members have joined and no initial delay is
// running.
func (k *Kafka) maybeCompleteJoin(m *Membership, at kafka.Instant) {
	if !m.Delay.Running && m.allJoined() {
		k.completeJoin(m, at)
	}
}

// allJoined reports whether the join phase has no missing members and no pending member IDs.
func (m *Membership) allJoined() bool {
	return m.State == PreparingRebalance && len(m.Invited) == 0 &&
		!slices.ContainsFunc(m.Members, func(one *GroupMember) bool { return one.Join == nil })
}

// onSessionTimeout removes an expired member or pending member ID. If all other members have
// joined, the join phase completes, even during the initial delay. (LeaveGroup, in contrast, does
// not end the initial delay.) Source: Kafka, removeMemberAndUpdateClassicGroup.
func (k *Kafka) onSessionTimeout(m *Membership, id string, at kafka.Instant) {
	wasMember := m.member(id) != nil
	k.remove(m, id)
	switch {
	case m.allJoined():
		k.completeJoin(m, at)
	case wasMember && (m.State == CompletingRebalance || m.State == Stable):
		k.rebalance(m, at)
	}
}

// onJoinTimeout extends the initial delay if a member joined during it, and otherwise completes the
// join phase.
func (k *Kafka) onJoinTimeout(m *Membership) {
	at := m.JoinUntil
	if d := &m.Delay; d.Running && d.Extended && d.LeftMillis > 0 {
		millis := min(int32(k.Broker.number("group.initial.rebalance.delay.ms")), d.LeftMillis)
		*d = InitialDelay{Running: true, Millis: millis, LeftMillis: max(d.LeftMillis-millis, 0)}
		m.JoinUntil = after(at, millis)
		return
	}
	k.completeJoin(m, at)
}

// completeJoin completes the join phase and starts the next generation. It removes members that
// have not rejoined, except static members, which may be restarting.
func (k *Kafka) completeJoin(m *Membership, at kafka.Instant) {
	m.Delay = InitialDelay{}
	for _, one := range append([]*GroupMember{}, m.Members...) {
		if one.Join == nil && one.InstanceID == nil {
			k.remove(m, one.ID)
		}
	}
	if len(m.Members) > 0 && !m.ensureJoinedLeader() {
		// none of the remaining (static) members has rejoined: keep waiting
		m.JoinUntil = after(at, m.rebalanceMillis())
		return
	}
	m.Generation++
	m.MayBeNew, m.JoinUntil = false, 0
	if len(m.Members) == 0 {
		m.State, m.Protocol = Empty, nil
		m.subscribe()
		m.store()
		return
	}
	protocol := m.choose(m.seen())
	m.State, m.Protocol = CompletingRebalance, &protocol
	m.subscribe()
	for _, one := range m.Members {
		if one.Join != nil {
			if seen, ok := one.Join.Seen.(*kmsg.JoinGroupResponse); ok {
				for i := range seen.Members {
					m.learn(seen.Members[i].MemberID)
				}
			}
			k.respond(one.Join, m.joined(one, one.ID == m.Leader, one.Join))
		}
		one.Join, one.New, one.OwesSync = nil, false, true
		one.renewSession(at)
	}
	m.SyncUntil = after(at, m.rebalanceMillis())
}

// ensureJoinedLeader ensures that the leader is a member that has rejoined in this rebalance, and
// returns false if none has. If the old leader has not rejoined, Kafka may pick any member that
// has, so the observed response decides.
func (m *Membership) ensureJoinedLeader() bool {
	joined := func(id string) bool { return m.member(id) != nil && m.member(id).Join != nil }
	if joined(m.Leader) {
		return true
	}
	m.Leader = m.seen().LeaderID
	for i := 0; i < len(m.Members) && !joined(m.Leader); i++ {
		m.Leader = m.Members[i].ID
	}
	return joined(m.Leader)
}

// seen returns a successful observed response to a waiting JoinGroup, or an empty response.
func (m *Membership) seen() *kmsg.JoinGroupResponse {
	for _, one := range m.Members {
		if one.Join == nil {
			continue
		}
		if seen, ok := one.Join.Seen.(*kmsg.JoinGroupResponse); ok && seen.ErrorCode == 0 {
			return seen
		}
	}
	return kmsg.NewPtrJoinGroupResponse()
}

// common reports whether all members support a protocol.
func (m *Membership) common(protocol string) bool {
	for _, one := range m.Members {
		if !one.supports(protocol) {
			return false
		}
	}
	return true
}

// best returns the protocols with the most votes. Each member votes for its preferred protocol
// among those that all support.
func (m *Membership) best() []string {
	votes := map[string]int{}
	most := 0
	for _, one := range m.Members {
		at := slices.IndexFunc(one.Protocols, func(p MemberProtocol) bool { return m.common(p.Name) })
		if at >= 0 {
			votes[one.Protocols[at].Name]++
			most = max(most, votes[one.Protocols[at].Name])
		}
	}
	var best []string
	for name, count := range votes {
		if count == most {
			best = append(best, name)
		}
	}
	slices.Sort(best)
	return best
}

// choose returns the protocol with the most votes. The observed response breaks ties.
func (m *Membership) choose(seen *kmsg.JoinGroupResponse) string {
	best := m.best()
	if seen.Protocol != nil && slices.Contains(best, *seen.Protocol) {
		return *seen.Protocol
	}
	return best[0]
}

// joined returns a member's JoinGroup response for the current generation. The leader also gets the
// member list.
func (m *Membership) joined(one *GroupMember, isLeader bool,
	x *Exchange) *kmsg.JoinGroupResponse {
	response := kmsg.NewPtrJoinGroupResponse()
	protocolType := m.ProtocolType
	response.Generation, response.ProtocolType, response.Protocol =
		m.Generation, &protocolType, m.Protocol
	if x.Request.GetVersion() >= 7 && *m.Protocol == "" {
		response.Protocol = nil
	}
	response.LeaderID, response.MemberID = m.Leader, one.ID
	for _, other := range m.Members {
		if !isLeader {
			break
		}
		member := kmsg.NewJoinGroupResponseMember()
		member.MemberID, member.InstanceID = other.ID, other.InstanceID
		member.ProtocolMetadata = other.metadata(*m.Protocol)
		response.Members = append(response.Members, member)
	}
	if seen, ok := x.Seen.(*kmsg.JoinGroupResponse); ok {
		response.Members = arrange(response.Members, seen.Members,
			func(m *kmsg.JoinGroupResponseMember) string { return m.MemberID })
	}
	return response
}
