package classic

import (
	"cmp"
	"iter"
	"slices"

	"odradek/core/assert"
	"odradek/core/coordinator/group/internal/timer"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
	"odradek/core/order"
)

// ProtocolType is the protocol type of consumers. The coordinator parses member metadata only for
// this type, to learn the subscribed topics.
const ProtocolType = "consumer"

// Group is a classic group. Create one with New.
type Group struct {
	id     string
	timers *timer.Queue

	// stored is the group's last record, and changes only in Apply. It is nil if no record has been
	// written yet, or if the group has only committed offsets (a simple group, in Kafka).
	stored *record.GroupMetadataValue

	state    State
	previous State
	// currentStateTimestamp is the time of the last state transition, or NoTimestamp if unknown. For
	// an empty group, it is the start of the offsets' retention period.
	currentStateTimestamp kafka.Timestamp
	generation            kafka.Generation
	// protocolType is empty until the first member joins. It stays set after the last member leaves.
	protocolType string
	// protocol is the selected protocol, or nil if the generation has no members.
	protocol *string
	// leaderID is the member that computes the assignment. Invariant: it is a member's ID, or empty if
	// there are no members.
	leaderID string

	// members is in join order. Invariant: byID, static, supported, awaitingJoin and awaitingSync are
	// consistent with it.
	members []*member
	byID    map[string]*member
	// static maps instance IDs to member IDs.
	static map[string]string
	// supported counts the members that support a protocol.
	supported    map[string]int
	awaitingJoin int
	awaitingSync int
	pending      *order.Map[string, *pendingMember]

	// subscribed is the sorted union of the members' topics. It is valid if subscribedKnown, which
	// requires the consumer protocol type and parsable subscriptions.
	subscribed      []string
	subscribedKnown bool

	// join and sync are the timeouts of the join and sync phases.
	join, sync timer.Timer
	// delay applies to the first rebalance of an empty group.
	delay initialDelay
	// lastProtocols are those of the latest JoinGroup.
	lastProtocols []record.ClassicProtocol

	// liveBytes is the approximate memory of members and pending. storedBytes is that of stored, and
	// subscribedBytes that of subscribed.
	liveBytes, storedBytes, subscribedBytes int
}

// New returns an empty group that has no record yet.
func New(id string, timers *timer.Queue, now kafka.Timestamp) *Group {
	return &Group{
		id: id, timers: timers, currentStateTimestamp: now, previous: Dead,
		byID: map[string]*member{}, static: map[string]string{}, supported: map[string]int{},
		pending: order.NewMap[string, *pendingMember](cmp.Compare[string]),
		join:    timer.Timer{Group: id}, sync: timer.Timer{Group: id},
	}
}

// State returns the group's state.
func (g *Group) State() State { return g.state }

// ProtocolType returns "consumer", "connect" or similar, or "" if no member has ever joined.
func (g *Group) ProtocolType() string { return g.protocolType }

// copyProtocolType returns a copy for use in a response, because the group's protocol type may
// change before the response is sent.
func (g *Group) copyProtocolType() *string {
	protocolType := g.protocolType
	return &protocolType
}

// Stored yields the last record of the group, if it has one.
func (g *Group) Stored() iter.Seq[record.Record] {
	return func(yield func(record.Record) bool) {
		if g.stored != nil {
			yield(&record.GroupMetadata{Group: g.id, Value: g.stored})
		}
	}
}

// Idle reports whether the group has no members and no pending member IDs, which are IDs issued to
// clients that have not joined with them yet.
func (g *Group) Idle() bool { return g.state == Empty && g.pending.Len() == 0 }

// transition moves the group to another state.
func (g *Group) transition(to State, now kafka.Timestamp) {
	assert.That(to.mayFollow(g.state), "the group state transition is valid")
	g.previous, g.state, g.currentStateTimestamp = g.state, to, now
}

// add adds a member. The first member becomes the leader.
func (g *Group) add(m *member) {
	assert.That(g.byID[m.memberID] == nil, "a member is added once")
	g.members = append(g.members, m)
	g.index(m)
	if g.leaderID == "" {
		g.leaderID = m.memberID
	}
	g.dropPending(m.memberID)
}

// index adds a member to the lookup maps and counters.
func (g *Group) index(m *member) {
	g.byID[m.memberID] = m
	g.liveBytes += m.size()
	if m.isStatic() {
		assert.That(g.static[*m.groupInstanceID] == "", "an instance ID maps to one member")
		g.static[*m.groupInstanceID] = m.memberID
	}
	if m.join != nil {
		g.awaitingJoin++
	}
	if m.syncPending {
		g.awaitingSync++
	}
	for _, p := range m.protocols {
		g.supported[p.Name]++
	}
}

// unindex undoes index.
func (g *Group) unindex(m *member) {
	delete(g.byID, m.memberID)
	g.liveBytes -= m.size()
	if m.isStatic() {
		delete(g.static, *m.groupInstanceID)
	}
	if m.join != nil {
		g.awaitingJoin--
	}
	if m.syncPending {
		g.awaitingSync--
	}
	for _, p := range m.protocols {
		if g.supported[p.Name]--; g.supported[p.Name] == 0 {
			delete(g.supported, p.Name)
		}
	}
}

// remove removes a member or a pending member ID.
func (g *Group) remove(s *Step, memberID string) {
	g.dropPending(memberID)
	if removed := g.byID[memberID]; removed != nil {
		g.removeWhere(s, func(m *member) bool { return m == removed })
	}
}

// removeWhere removes the matching members and stops their timers. Their pending requests fail with
// UNKNOWN_MEMBER_ID, so that live clients rejoin. If the leader is removed, the oldest remaining
// member replaces it.
func (g *Group) removeWhere(s *Step, matches func(*member) bool) (count int) {
	before := len(g.members)
	g.members = slices.DeleteFunc(g.members, func(m *member) bool {
		if !matches(m) {
			return false
		}
		if m.join != nil {
			s.failJoin(*m.join, "", kafka.ErrUnknownMemberID)
		}
		if m.sync != nil {
			s.failSync(*m.sync, kafka.ErrUnknownMemberID)
		}
		g.timers.Stop(&m.session)
		g.unindex(m)
		return true
	})
	if g.byID[g.leaderID] == nil {
		g.leaderID = ""
		if len(g.members) > 0 {
			g.leaderID = g.members[0].memberID
		}
	}
	if len(g.members) == 0 {
		g.shrink()
	}
	return before - len(g.members)
}

func (g *Group) dropPending(memberID string) {
	if p, ok := g.pending.Get(memberID); ok {
		g.timers.Stop(&p.session)
		g.pending.Delete(memberID)
		g.liveBytes -= pendingBytes + len(memberID)
	}
}

// setJoin sets a member's pending JoinGroup, or clears it if w is nil.
func (g *Group) setJoin(m *member, w *waiter) {
	if m.join != nil {
		g.awaitingJoin--
	}
	if w != nil {
		g.awaitingJoin++
	}
	m.join = w
}

// setSyncPending records whether a member has yet to send its SyncGroup.
func (g *Group) setSyncPending(m *member, pending bool) {
	if m.syncPending {
		g.awaitingSync--
	}
	if pending {
		g.awaitingSync++
	}
	m.syncPending = pending
}

// setProtocols replaces a member's supported protocols.
func (g *Group) setProtocols(m *member, protocols []record.ClassicProtocol) {
	g.unindex(m)
	m.protocols = protocols
	g.index(m)
}

// allJoined reports whether every member has rejoined and no member ID is pending.
func (g *Group) allJoined() bool {
	return len(g.members) == g.awaitingJoin && g.pending.Len() == 0
}

// rebalanceTimeoutMs returns the largest rebalance timeout of any member.
func (g *Group) rebalanceTimeoutMs() int32 {
	longest := int32(0)
	for _, m := range g.members {
		longest = max(longest, m.rebalanceTimeoutMs)
	}
	return longest
}

// validate checks that the member exists and, if an instance ID is given, that the instance ID
// currently belongs to that member.
func (g *Group) validate(memberID string, groupInstanceID *string) kafka.ErrorCode {
	if groupInstanceID != nil {
		switch existing := g.static[*groupInstanceID]; existing {
		case memberID:
		case "":
			return kafka.ErrUnknownMemberID
		default:
			return kafka.ErrFencedInstanceID
		}
	}
	if g.byID[memberID] == nil {
		return kafka.ErrUnknownMemberID
	}
	return kafka.None
}

// resetSession restarts a member's session timer.
func (g *Group) resetSession(s *Step, m *member) {
	g.timers.Start(&m.session, s.after(m.sessionTimeoutMs))
}

func (g *Group) stopTimers() {
	g.timers.Stop(&g.join)
	g.timers.Stop(&g.sync)
	for _, m := range g.members {
		g.timers.Stop(&m.session)
	}
	for _, p := range g.pending.Entries() {
		g.timers.Stop(&p.session)
	}
}
