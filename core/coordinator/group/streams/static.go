package streams

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator/group/streams/internal/topology"
	"odradek/core/kafka"
)

// staticMember returns the member that holds a heartbeat's instance ID, or nil. The rejection is
// nil if that member is the sender.
func (g *Group) staticMember(q *kmsg.StreamsGroupHeartbeatRequest) (*member, *Rejection) {
	instance := *q.InstanceID
	if m, found := g.members.Get(q.MemberID); found && orZero(m.metadata.InstanceID) == instance {
		return m, nil
	}
	for _, m := range g.members.Entries() {
		if orZero(m.metadata.InstanceID) == instance {
			return m, reject(kafka.ErrFencedInstanceID, "Static member %s with instance id %s was "+
				"fenced by member %s.", q.MemberID, instance, m.id)
		}
	}
	return nil, reject(kafka.ErrUnknownMemberID, "Instance id %s is unknown.", instance)
}

// suspended returns a copy of a static member that has left in order to restart. Its assigned tasks
// stay reserved until its session expires, and those that it was revoking are released.
func (m *member) suspended() *member {
	next := *m
	next.current = current{epoch: kafka.StaticLeaveEpoch, previousEpoch: m.previousEpoch,
		state: stable, assigned: m.assigned, since: map[topology.TaskID]kafka.MemberEpoch{}}
	for _, id := range m.assigned.Active {
		next.since[id] = kafka.JoinEpoch
	}
	return &next
}

// rejoinStatic admits a join with the instance ID of holder. If holder is suspended, the sender
// takes its place and its tasks.
//
// That causes no rebalance unless the member's process ID, rack or tags have changed.
func (s *step) rejoinStatic(holder *member,
	q *kmsg.StreamsGroupHeartbeatRequest) (*member, *Rejection) {
	switch {
	case holder.id == q.MemberID:
		return holder, nil // it was fenced, or the response to its join was lost
	case holder.epoch != kafka.StaticLeaveEpoch || s.g.members.Has(q.MemberID):
		return nil, reject(kafka.ErrUnreleasedInstanceID, "Static member %s with instance id %s "+
			"cannot join the group because the instance id is owned by %s member.", q.MemberID,
			*q.InstanceID, holder.id)
	}
	m := *holder
	s.replaced, m.id, m.epoch = holder.id, q.MemberID, kafka.JoinEpoch
	if process := q.ProcessID; process != nil && *process != m.metadata.ProcessID {
		held := func(id topology.TaskID) bool { return s.g.owners.copies[processTask{*process, id}] > 0 }
		m.assigned = topology.Assignment{Active: m.assigned.Active.Without(held),
			Standby: m.assigned.Standby.Without(held)}
	}
	return &m, nil
}
