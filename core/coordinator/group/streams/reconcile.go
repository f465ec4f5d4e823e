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
			next.epoch++ // fences commits for the tasks of the completed revocation
		}
		return next
	}
	next.assigned = next.assigned.Plus(s.available(m, m.target.Minus(m.assigned)))
	if !next.assigned.Equal(m.target) {
		next.state = unreleased
	}
	return next
}

// available returns the wanted tasks that a member can acquire now. Any copy waits until the
// member's process has released the task, because its threads share one state directory. A task may
// also have ceased to exist while the next target assignment is deferred.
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
