package streams

import (
	"odradek/core/coordinator/group/streams/internal/tasks"
	"odradek/core/kafka"
)

// reconcile moves a member one step towards its target. The member first revokes the tasks that it
// loses. It then moves to the target epoch and acquires its new tasks as they become free. owned is
// nil if the member did not report its tasks.
func (s *step) reconcile(m *member, targetEpoch kafka.MemberEpoch,
	owned *tasks.Assignment) current {
	mayOwn := func(some tasks.Assignment) bool {
		return !some.Empty() && (owned == nil || owned.Overlaps(some))
	}
	if m.reconciledTo(targetEpoch) || mayOwn(m.revoking) {
		return m.current
	}
	lost := m.assigned.Minus(m.target)
	next := current{epoch: targetEpoch, previousEpoch: m.epoch, state: stable,
		assigned: m.assigned.Minus(lost), since: m.since}
	if mayOwn(lost) {
		next.state, next.revoking, next.epoch = unrevoked, lost, m.epoch
		if m.state == unrevoked {
			next.epoch++ // fence commits for the tasks just revoked
		}
		return next
	}
	next.assigned = next.assigned.Plus(s.available(m, m.target.Minus(m.assigned)))
	if !next.assigned.Equal(m.target) {
		next.state = unreleased
	}
	return next
}

// available returns the wanted tasks that a member can acquire now. A task is unavailable, in
// either role, while the member's process still has a copy, because the threads of a process share
// one state directory. A task that no longer exists is unavailable too. The target can contain such
// a task while the next assignment is deferred.
func (s *step) available(m *member, wanted tasks.Assignment) tasks.Assignment {
	o := &s.g.owners
	blocked := func(id tasks.ID) bool {
		return !s.layout.Has(id) || o.copies[processTask{m.metadata.ProcessID, id}] > 0
	}
	return tasks.Assignment{
		Active:  wanted.Active.Without(func(id tasks.ID) bool { return blocked(id) || o.active[id] > 0 }),
		Standby: wanted.Standby.Without(blocked),
	}
}
