package consumer

import (
	"cmp"
	"time"

	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/core/order"
)

// timerKind identifies the purpose of a timer.
type timerKind int8

const (
	// timerSession is the session timeout. Every member has one.
	timerSession timerKind = iota
	// timerRebalance is the deadline for revoking partitions.
	timerRebalance
	// timerJoin is a classic member's deadline for rejoining.
	timerJoin
	// timerSync is a classic member's deadline for its SyncGroup.
	timerSync
	// timerResolve fires immediately, to resolve regular expressions.
	timerResolve
)

// timer is one deadline for one member.
type timer struct {
	at     kafka.Instant
	kind   timerKind
	member string
}

// timers holds a group's timers, at most one per kind and member. They are not persisted. A timer
// is ignored if its member does not exist, as after a failed write.
type timers struct {
	byTime *order.Map[timer, kafka.MemberEpoch]
	// set maps each timer to its deadline. It is never iterated over, so Go's random map order cannot
	// affect the simulation.
	set map[timer]kafka.Instant // in the keys, the at field is always 0
}

func newTimers() timers {
	return timers{
		byTime: order.NewMap[timer, kafka.MemberEpoch](func(a, b timer) int {
			return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.kind, b.kind),
				cmp.Compare(a.member, b.member))
		}),
		set: map[timer]kafka.Instant{},
	}
}

// start starts or restarts a timer. For timerRebalance, epoch is the member's current epoch, which
// timedOut checks. Other kinds ignore it.
func (t *timers) start(kind timerKind, memberID string, at kafka.Instant,
	epoch kafka.MemberEpoch) {
	t.stop(kind, memberID)
	t.set[timer{kind: kind, member: memberID}] = at
	t.byTime.Put(timer{at, kind, memberID}, epoch)
}

// startIfAbsent starts a timer unless it is already set.
func (t *timers) startIfAbsent(kind timerKind, memberID string, at kafka.Instant) {
	if !t.isSet(kind, memberID) {
		t.start(kind, memberID, at, 0)
	}
}

func (t *timers) isSet(kind timerKind, memberID string) bool {
	_, found := t.set[timer{kind: kind, member: memberID}]
	return found
}

func (t *timers) stop(kind timerKind, memberID string) {
	key := timer{kind: kind, member: memberID}
	if at, found := t.set[key]; found {
		delete(t.set, key)
		t.byTime.Delete(timer{at, kind, memberID})
	}
}

// stopAll stops all timers of a member.
func (t *timers) stopAll(memberID string) {
	for kind := timerSession; kind <= timerSync; kind++ {
		t.stop(kind, memberID)
	}
}

// next returns the earliest deadline, or kafka.Never.
func (t *timers) next() kafka.Instant {
	first, _, ok := t.byTime.First()
	if !ok {
		return kafka.Never
	}
	return first.at
}

// NextDeadline returns the time at which to call Expire, or kafka.Never.
func (g *Group) NextDeadline() kafka.Instant { return g.timers.next() }

// Resume starts any missing member timers. Call it after loading the log, or after discarding a
// decision that removed members.
func (g *Group) Resume(c *Call) {
	for id, m := range g.members.Entries() {
		if !g.timers.isSet(timerSession, id) {
			g.startSession(c, m)
		}
		if m.mustRevoke() && !g.timers.isSet(timerRebalance, id) {
			g.startRebalance(c, m)
		}
	}
}

const (
	// fencedMax limits the members that expire in one step. Each needs several tombstones, and after a
	// restart many sessions expire at once.
	fencedMax = 100
	// fencedBytesMax roughly limits the size of those tombstones, because IDs can be long.
	fencedBytesMax = 256 << 10
	// tombstoneBytes is the size of a tombstone apart from its IDs.
	tombstoneBytes = 16
)

// Expire removes up to fencedMax timed-out members or, if there are none, runs one step of regular
// expression resolution. Call it until NextDeadline is in the future.
func (g *Group) Expire(c *Call) (coordinator.Decision, *Downgrade) {
	var expired []*member
	resolve, bytes := false, 0
	bytesMax := fencedBytesMax
	if c.BatchBytesMax > 0 {
		bytesMax = min(bytesMax, 1+c.BatchBytesMax/2)
	}
	for g.timers.next() <= c.Moment.Due() && len(expired) < fencedMax && bytes < bytesMax {
		t, epoch, _ := g.timers.byTime.First()
		if t.kind == timerResolve && len(expired) > 0 {
			break
		}
		g.timers.stop(t.kind, t.member)
		if t.kind == timerResolve {
			resolve = true
			break
		}
		if m, found := g.members.Get(t.member); found && m.timedOut(t.kind, epoch) {
			c.log().Warn("group member timed out", "group", g.id, "member", m.id)
			expired = append(expired, m)
			bytes += 3*(tombstoneBytes+len(g.id)+len(m.id)) + len(m.regex())
		}
	}
	switch {
	case len(expired) > 0:
		return g.fence(c, distinct(expired))
	case resolve:
		return g.resolve(c), nil
	}
	return coordinator.Decision{}, nil
}

// timedOut reports whether an expired timer, started at the given member epoch, still applies. The
// member may since have been replaced under the same ID, or have changed protocol.
func (m *member) timedOut(kind timerKind, epoch kafka.MemberEpoch) bool {
	switch kind {
	case timerRebalance:
		return m.epoch == epoch && m.mustRevoke()
	case timerJoin, timerSync:
		return m.classic()
	}
	return true
}

// distinct drops duplicate members, such as one that missed two deadlines.
func distinct(members []*member) []*member {
	seen := order.NewMap[string, *member](cmp.Compare[string])
	for _, m := range members {
		seen.Put(m.id, m)
	}
	var unique []*member
	for _, m := range seen.Entries() {
		unique = append(unique, m)
	}
	return unique
}

// mustRevoke reports whether the rebalance timeout applies to a member. A static member that has
// left has nothing to revoke, whatever its state.
func (m *member) mustRevoke() bool {
	return m.state == UnrevokedPartitions && !m.classic() && m.epoch != kafka.StaticLeaveEpoch
}

// startSession restarts a member's session timer. A classic member has its own timeout.
func (g *Group) startSession(c *Call, m *member) {
	timeout := c.Settings.SessionTimeout
	if m.classic() {
		timeout = time.Duration(m.ClassicMemberMetadata.SessionTimeoutMs) * time.Millisecond
	}
	g.timers.start(timerSession, m.id, c.Moment.Now.Plus(timeout), 0)
}

// startRebalance starts a member's deadline for revoking partitions at its current epoch.
func (g *Group) startRebalance(c *Call, m *member) {
	g.timers.start(timerRebalance, m.id, c.Moment.Now.Plus(m.rebalanceTimeout()), m.epoch)
}

// rebalanceTimeout returns the time that the member has to revoke partitions or rejoin.
func (m *member) rebalanceTimeout() time.Duration {
	return time.Duration(m.RebalanceTimeoutMs) * time.Millisecond
}
