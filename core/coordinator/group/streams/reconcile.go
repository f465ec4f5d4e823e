package streams

import (
	"slices"

	"odradek/core/coordinator/group/streams/internal/topology"
	"odradek/core/kafka"
)

// reconcile moves a member one step towards its target. The member first revokes the tasks that it
// loses. It then moves to the target epoch and acquires its new tasks as they become free. owned is
// nil if the member did not report its tasks.
//
// A task that only changes its role stays on the member, which keeps its in-memory stores. An
// active task becomes a standby when it is revoked, and a standby runs until it becomes active.
func (s *step) reconcile(m *member, targetEpoch kafka.MemberEpoch,
	owned *topology.Assignment) current {
	if m.reconciledTo(targetEpoch) || mayOwn(owned, m.revoking, m.assigned.Standby) {
		return m.current
	}
	lost, free := m.assigned.Minus(m.target), s.available(m, m.target.Minus(m.assigned))
	lost.Standby = lost.Standby.Without(m.target.Active.Has)
	demoted := free.Standby.Without(func(id topology.TaskID) bool { return !lost.Active.Has(id) })
	next := current{epoch: targetEpoch, previousEpoch: m.epoch, state: stable, since: m.since,
		assigned: m.assigned.Minus(lost).Plus(topology.Assignment{Standby: demoted})}
	if mayOwn(owned, lost, demoted) {
		next.state, next.revoking, next.epoch = unrevoked, lost, m.epoch
		if m.state == unrevoked {
			next.epoch++ // fence commits for the tasks just revoked
		}
		return next
	}
	next.assigned = next.assigned.Plus(free).Minus(topology.Assignment{Standby: free.Active})
	if !next.assigned.Equal(m.target) {
		next.state = unreleased
	}
	return next
}

// mayOwn reports whether a member may still run one of the lost tasks. Either role counts, because
// the member may have missed a change of role, but it is allowed to run the given standbys.
func mayOwn(owned *topology.Assignment, lost topology.Assignment, standbys topology.TaskSet) bool {
	tasks := slices.Concat(lost.Active, lost.Standby)
	return slices.ContainsFunc(tasks, func(id topology.TaskID) bool {
		return owned == nil || owned.Active.Has(id) || owned.Standby.Has(id) && !standbys.Has(id)
	})
}

// available returns the wanted tasks that a member can acquire now. A task is unavailable, in
// either role, while another member of the process has a copy, because the threads of a process
// share one state directory. A task that no longer exists is unavailable too. The target can
// contain such a task while the next assignment is deferred.
func (s *step) available(m *member, wanted topology.Assignment) topology.Assignment {
	o := &s.g.owners
	blocked := func(id topology.TaskID) bool {
		copies := o.copies[processTask{m.metadata.ProcessID, id}]
		if m.assigned.Has(id) {
			copies--
		}
		return !s.layout.Has(id) || copies > 0
	}
	return topology.Assignment{
		Active: wanted.Active.Without(func(id topology.TaskID) bool {
			return blocked(id) || o.active[id] > 0
		}),
		Standby: wanted.Standby.Without(blocked),
	}
}
