package streams

import (
	"strconv"

	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

// currentInputs returns the value of the group's metadata record, rebuilt from the current topics
// and settings but with the same group epoch. changed reports whether it differs from the stored
// value.
func (s *step) currentInputs() (present record.StreamsGroupMetadataValue, changed bool) {
	recorded := s.g.inputs()
	present = recorded // keeps the description epochs, with which Kafka cleans up its plugin
	present.MetadataHash, present.ValidatedTopologyEpoch = s.hash, -1
	present.LastAssignmentConfigs = []record.KeyValue{
		{Key: "num.standby.replicas", Value: strconv.Itoa(s.Settings.StandbyReplicas)}}
	if tags := s.Settings.RackAwareTags; tags != "" {
		present.LastAssignmentConfigs = append(present.LastAssignmentConfigs,
			record.KeyValue{Key: "rack.aware.assignment.tags", Value: tags})
	}
	if s.layout.Ready() {
		present.ValidatedTopologyEpoch = s.topology.Epoch
	}
	return present, !sameValue(s.g.epochRecord(present), s.g.epochRecord(recorded))
}

// updateEpoch raises the group epoch if an input of the assignment has changed, and returns the
// resulting epoch.
func (s *step) updateEpoch(memberChanged bool) kafka.MemberEpoch {
	next, changed := s.currentInputs()
	if changed && !s.layout.Ready() {
		s.Log.Info("streams group is not ready", "group", s.g.id, "reason", s.layout.Problem.Detail)
	}
	if changed || memberChanged {
		next.Epoch++
		s.write(s.g.epochRecord(next))
	}
	return next.Epoch
}

// assignmentDelay names the setting that defers the assignment for a group epoch, or returns "".
func (s *step) assignmentDelay(epoch kafka.MemberEpoch) string {
	if s.g.timers.initialDelay.Set() {
		return "initial rebalance delay"
	}
	last := s.g.assignment
	if last == nil || last.AssignmentEpoch >= epoch || last.AssignmentTimestamp == 0 {
		return ""
	}
	// A negative age means that the wall clock was set back, which must not block the group.
	age := int64(s.Wall - last.AssignmentTimestamp)
	if age >= 0 && age < s.Settings.AssignmentInterval.Milliseconds() {
		return "assignment interval"
	}
	return ""
}

// assign computes and writes the target assignment for a group epoch. sender is an updated copy of
// the member that sent the heartbeat, which may not be in the group yet. assign sets sender's
// target in place. sender is nil if a timer triggered the assignment.
func (s *step) assign(epoch kafka.MemberEpoch, sender *member) {
	var members []*member
	for id, m := range s.g.members.Entries() {
		if sender != nil && id == sender.id {
			m = sender
		}
		if id != s.replaced {
			members = append(members, m)
		}
	}
	if sender != nil && !s.g.members.Has(sender.id) {
		members = append(members, sender)
	}
	spec := stickySpec{Standbys: s.Settings.StandbyReplicas, Former: s.g.owners.former, Pace: s.Pace}
	spec.Tasks, spec.Stateful = s.topology.Tasks(s.layout)
	for _, m := range members {
		spec.Members = append(spec.Members, stickyMember{Process: m.metadata.ProcessID,
			Previous: m.target, Offsets: s.g.progress[m.id].offsets})
	}
	for i, target := range assignSticky(&spec) {
		m := members[i]
		if !m.hasTarget || !m.target.Equal(target) {
			s.write(s.g.targetRecord(m.id, target))
		}
		if m == sender {
			m.target = target
		}
	}
	s.write(s.g.assignmentRecord(epoch, s.Wall))
	s.Log.Info("streams group rebalanced", "group", s.g.id, "epoch", epoch, "members", len(members),
		"tasks", len(spec.Tasks))
}

// assignAfterDelay returns the records of the assignment that the initial delay deferred. If the
// topics or settings have changed meanwhile, it leaves the assignment to the next heartbeat, which
// raises the group epoch.
func (g *Group) assignAfterDelay(c *Call) []record.Record {
	if g.Empty() || g.topology == nil {
		return nil
	}
	s := &step{Call: c, g: g, resolved: g.resolve(g.topology, c.Topics)}
	present, changed := s.currentInputs()
	if !changed && present.Epoch > g.assignmentEpoch() && s.assignmentDelay(present.Epoch) == "" {
		s.assign(present.Epoch, nil)
	}
	return s.records
}
