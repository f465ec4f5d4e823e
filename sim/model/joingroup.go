package model

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// newMemberMillis is how long a new member may wait for its first rebalance to complete before it
// is removed.
const newMemberMillis = 5 * 60 * 1000

// joinGroup handles JoinGroup:
//   - The group ID must be non-empty and the session timeout within bounds.
//   - If the group does not exist, a request with a member ID fails with UNKNOWN_MEMBER_ID. A
//     request without a member ID creates the group, even if the join then fails.
//   - The group must not be full, and all members must share the protocol type and a protocol.
//   - A static member without a member ID replaces its previous incarnation.
//   - From version 4, a new dynamic member first gets an ID and must rejoin with it (KIP-394).
//   - A member with unchanged protocols gets the current generation. Otherwise a rebalance starts,
//     and the response waits until all members have joined.
func (k *Kafka) joinGroup(x *Exchange, q *kmsg.JoinGroupRequest) kmsg.Response {
	switch {
	case q.Group == "":
		return joinError(q.MemberID, kafka.ErrInvalidGroupID)
	case int64(q.SessionTimeoutMillis) < k.Broker.number("group.min.session.timeout.ms"),
		int64(q.SessionTimeoutMillis) > k.Broker.number("group.max.session.timeout.ms"):
		return joinError(q.MemberID, kafka.ErrInvalidSessionTimeout)
	case !k.tracks(q.Group):
		return x.Seen
	case k.group(q.Group) != nil && !k.group(q.Group).mayBeClassic():
		return k.acceptUntracked(x, q.Group) // the group would have members of both protocols
	case (k.group(q.Group) == nil || k.group(q.Group).Consumers != nil) && q.MemberID != "":
		return joinError(q.MemberID, kafka.ErrUnknownMemberID)
	}
	if g := k.group(q.Group); g != nil && g.Consumers != nil {
		k.removeGroup(g)
		recreated := k.groupOrNew(x, q.Group)
		recreated.Offsets, recreated.Open = g.Offsets, g.Open
		k.group(q.Group).store()
	}
	created := k.group(q.Group) == nil
	g := k.groupOrNew(x, q.Group)
	m := &g.Membership
	if created {
		m.store()
	}
	m.MayBeNew = m.MayBeNew || q.MemberID == "" && g.idle()
	switch {
	case !m.hasCapacity(q.MemberID, int(k.Broker.number("group.max.size"))):
		k.remove(m, q.MemberID)
		return joinError("", kafka.ErrGroupMaxSizeReached)
	case !m.accepts(q):
		return joinError(q.MemberID, kafka.ErrInconsistentGroupProtocol)
	case q.MemberID == "":
		return k.joinNew(x, q, m)
	case m.invited(q.MemberID) && q.InstanceID != nil:
		return joinError("", kafka.ErrUnknownServerError) // Kafka hits an internal error here
	case m.invited(q.MemberID):
		return k.addMember(x, q, m, q.MemberID)
	}
	if code := m.validateMember(q.MemberID, q.InstanceID); code != kafka.None {
		return joinError(q.MemberID, code)
	}
	return k.rejoin(x, q, m, m.member(q.MemberID))
}

// mayBeClassic reports whether a classic member can join without mixing protocols.
func (g *Group) mayBeClassic() bool { return g.Consumers == nil || g.empty() }

// hasCapacity reports whether the group can accept a member. In PreparingRebalance only members
// that have rejoined count towards the limit.
func (m *Membership) hasCapacity(id string, most int) bool {
	one := m.member(id)
	switch m.State {
	case PreparingRebalance:
		joined := 0
		for _, other := range m.Members {
			if other.Join != nil {
				joined++
			}
		}
		return one != nil && one.Join != nil || joined < most
	case CompletingRebalance, Stable:
		return one != nil || len(m.Members) < most
	}
	return true
}

// accepts reports whether a member's protocols are compatible with the group. An empty group
// accepts any protocol type with at least one protocol.
func (m *Membership) accepts(q *kmsg.JoinGroupRequest) bool {
	if m.State == Empty {
		return q.ProtocolType != "" && len(q.Protocols) > 0
	}
	return q.ProtocolType == m.ProtocolType && slices.ContainsFunc(q.Protocols,
		func(p kmsg.JoinGroupRequestProtocol) bool { return m.common(p.Name) })
}

// joinNew handles a JoinGroup without a member ID.
func (k *Kafka) joinNew(x *Exchange, q *kmsg.JoinGroupRequest, m *Membership) kmsg.Response {
	name := x.ClientID
	if q.InstanceID != nil {
		name = *q.InstanceID
	}
	id := m.generatedID(name, x)
	switch {
	case q.InstanceID != nil && m.instance(*q.InstanceID) != nil:
		return k.replaceStaticMember(x, q, m, m.instance(*q.InstanceID), id)
	case q.InstanceID == nil && q.Version >= 4:
		m.Invited = append(m.Invited, &Invited{id, after(x.Called, q.SessionTimeoutMillis)})
		return joinError(id, kafka.ErrMemberIDRequired)
	}
	return k.addMember(x, q, m, id)
}

// generatedID returns the member ID that the broker generated: name followed by a random UUID.
func (m *Membership) generatedID(name string, x *Exchange) string {
	seen, _ := x.Seen.(*kmsg.JoinGroupResponse)
	form := "^" + regexp.QuoteMeta(name) +
		"-[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$"
	if seen == nil || m.member(seen.MemberID) != nil ||
		!regexp.MustCompile(form).MatchString(seen.MemberID) {
		return fmt.Sprint(unknownIDPrefix, name, x.Called)
	}
	return seen.MemberID
}

// unknownIDPrefix starts the placeholder ID of a member whose response was lost. It is replaced
// when another response reveals the real ID.
const unknownIDPrefix = "an id that the client was not told, of "

// IsAssigned reports whether id is a real member ID rather than a placeholder.
func IsAssigned(id string) bool { return !strings.HasPrefix(id, unknownIDPrefix) }

// learn gives id to the first member that still has a placeholder ID (see unknownIDPrefix). It does
// nothing if a member already has id.
func (m *Membership) learn(id string) {
	at := slices.IndexFunc(m.Members,
		func(one *GroupMember) bool { return !IsAssigned(one.ID) })
	if at < 0 || m.member(id) != nil {
		return
	}
	if m.Leader == m.Members[at].ID {
		m.Leader = id
	}
	m.Members[at].ID = id
}

// protocolsOf returns a JoinGroup's protocols without duplicates.
func protocolsOf(q *kmsg.JoinGroupRequest) []MemberProtocol {
	var all []MemberProtocol
	for _, p := range q.Protocols {
		if !slices.ContainsFunc(all, func(other MemberProtocol) bool { return other.Name == p.Name }) {
			all = append(all, MemberProtocol{p.Name, p.Metadata})
		}
	}
	return all
}

// addMember adds a new member. Its response waits for the rebalance.
func (k *Kafka) addMember(x *Exchange, q *kmsg.JoinGroupRequest, m *Membership,
	id string) kmsg.Response {
	one := &GroupMember{ID: id, InstanceID: q.InstanceID, ClientID: x.ClientID, Host: x.Host,
		New: true, Until: after(x.Called, newMemberMillis)}
	if m.State == PreparingRebalance && m.Delay.Running {
		m.Delay.Extended = true
	}
	if len(m.Members) == 0 {
		m.ProtocolType, m.Leader = q.ProtocolType, id
	}
	m.Invited = slices.DeleteFunc(m.Invited, func(i *Invited) bool { return i.ID == id })
	m.Members = append(m.Members, one)
	one.recordJoin(x, q)
	k.rebalance(m, x.Called)
	return deferredResponse{}
}

// recordJoin stores a member's protocols and timeouts, and marks its JoinGroup as waiting.
func (gm *GroupMember) recordJoin(x *Exchange, q *kmsg.JoinGroupRequest) {
	gm.Protocols, gm.Join = protocolsOf(q), x
	gm.SessionMillis, gm.RebalanceMillis = q.SessionTimeoutMillis, q.RebalanceTimeoutMillis
	if q.Version == 0 {
		gm.RebalanceMillis = q.SessionTimeoutMillis
	}
}

// rejoin handles a JoinGroup from an existing member. In a Stable group the leader always triggers
// a rebalance, because it may have seen topic changes.
func (k *Kafka) rejoin(x *Exchange, q *kmsg.JoinGroupRequest, m *Membership,
	one *GroupMember) kmsg.Response {
	leads := m.Leader == one.ID
	if one.hasProtocols(protocolsOf(q)) &&
		(m.State == CompletingRebalance || m.State == Stable && !leads) {
		return m.joined(one, leads, x)
	}
	k.failWaiting(one, kafka.ErrRebalanceInProgress)
	one.recordJoin(x, q)
	k.rebalance(m, x.Called)
	return deferredResponse{}
}

// replaceStaticMember replaces a restarted static member's ID. No rebalance is needed if the group
// is Stable and its protocol is unchanged.
func (k *Kafka) replaceStaticMember(x *Exchange, q *kmsg.JoinGroupRequest, m *Membership,
	one *GroupMember, id string) kmsg.Response {
	k.failWaiting(one, kafka.ErrFencedInstanceID)
	oldLeader := m.Leader
	if m.Leader == one.ID {
		m.Leader = id
	}
	one.ID, one.New = id, false
	one.recordJoin(x, q)
	one.renewSession(x.Called)
	seen, _ := x.Seen.(*kmsg.JoinGroupResponse)
	if best := m.best(); m.State != Stable || !slices.Contains(best, *m.Protocol) ||
		len(best) > 1 && seen != nil && seen.Generation != m.Generation {
		k.rebalance(m, x.Called)
		return deferredResponse{}
	}
	one.Join = nil
	m.store()
	leads := m.Leader == id
	if q.Version < 9 {
		// Versions before 9 lack SkipAssignment. Report the previous leader ID, so that the member does
		// not consider itself the leader and compute an assignment.
		response := m.joined(one, false, x)
		response.LeaderID = oldLeader
		return response
	}
	response := m.joined(one, leads, x)
	response.SkipAssignment = leads
	return response
}

func joinError(memberID string, code kafka.ErrorCode) *kmsg.JoinGroupResponse {
	response := kmsg.NewPtrJoinGroupResponse()
	response.MemberID, response.ErrorCode = memberID, int16(code)
	return response
}
