package consumer

import (
	"slices"

	"odradek/core/assert"
	"odradek/core/coordinator/group/assign"
	"odradek/core/kafka"
)

// reconcile moves a member as far towards its target assignment as possible, and writes the
// member's current assignment if that has changed. held is the set of partitions that the member
// reports as owned.
//
// Source: KIP-848, "Reconciliation"; Kafka, CurrentAssignmentBuilder.
func (s *step) reconcile(m *member, p plan, held *reported) *member {
	if !p.resubscribed && m.reconciledTo(p.targetEpoch) {
		return m
	}
	next := s.advance(m, p, held)
	if next.sameCurrent(m) {
		return m
	}
	assert.That(next.epoch <= p.targetEpoch, "member epoch <= assignment epoch")
	s.write(next.currentRecord(s.g.id))
	return next
}

// advance returns the member's next state.
func (s *step) advance(m *member, p plan, held *reported) *member {
	switch m.state {
	case Stable:
		switch {
		case m.epoch != p.targetEpoch:
			return s.nextAssignment(m, m.epoch, p, held)
		case p.resubscribed:
			return s.dropUnsubscribed(m, held)
		}
		return m
	case UnrevokedPartitions:
		if !held.hasAny(m.revoking) {
			return s.nextAssignment(m, m.epoch, p, held)
		}
		if p.resubscribed {
			return s.dropUnsubscribed(m, held)
		}
		return m
	case UnreleasedPartitions:
		return s.nextAssignment(m, m.epoch, p, held)
	}
	return s.nextAssignment(m, p.targetEpoch, p, held)
}

// checkKnownState fences a member in UnknownState until it reports owning no partitions.
func (m *member) checkKnownState(held *reported) *rejection {
	if m.state != UnknownState || held != nil && len(held.set) == 0 {
		return nil
	}
	return reject(kafka.ErrFencedMemberEpoch, "The consumer group member is in a unknown state. "+
		"The member must abandon all its partitions and rejoin.")
}

// nextAssignment first revokes the partitions outside the member's target. Once they are revoked,
// it assigns the free partitions of the target.
func (s *step) nextAssignment(m *member, epoch kafka.MemberEpoch, p plan, held *reported) *member {
	diff := s.diffAssignment(m, p)
	next := m.withEpoch(epoch)
	if revoking := diff.revoke.build(); len(revoking) > 0 && held.hasAny(revoking) {
		// The member stays at its epoch until it acknowledges the revocation.
		next.state = UnrevokedPartitions
		next.assigned, next.revoking = diff.keep.build(), revoking
		return next
	}
	for _, t := range diff.take {
		for _, partition := range t.Partitions {
			diff.keep.add(t.Topic, partition, p.targetEpoch)
		}
	}
	next.epoch = p.targetEpoch
	next.assigned, next.revoking = diff.keep.build(), nil
	next.state = Stable
	if diff.unreleased {
		next.state = UnreleasedPartitions
	}
	return next
}

// assignmentDiff is the difference between a member's assignment and its target.
type assignmentDiff struct {
	// keep and revoke hold the assigned partitions inside and outside the target.
	keep, revoke ownedBuilder
	// take holds the target partitions that are free to assign.
	take assign.Set
	// unreleased is set if another member still owns a target partition.
	unreleased bool
}

// diffAssignment compares a member's assignment with its target. Unsubscribed topics count as
// outside the target.
func (s *step) diffAssignment(m *member, p plan) *assignmentDiff {
	var d assignmentDiff
	wanted := s.subscribedTopics(m)
	for _, t := range m.assigned {
		s.Pace.Work(len(t.Partitions))
		subscribed := wanted.has(t.TopicID)
		for i, partition := range t.Partitions {
			into := &d.revoke
			if subscribed && p.target.Has(t.TopicID, partition) {
				into = &d.keep
			}
			into.add(t.TopicID, partition, t.AssignmentEpochs[i])
		}
	}
	for _, t := range p.target {
		s.Pace.Work(len(t.Partitions))
		if !wanted.has(t.Topic) {
			continue
		}
		take := assign.TopicPartitions{Topic: t.Topic}
		for _, partition := range t.Partitions {
			switch {
			case m.assigned.has(t.Topic, partition):
			// A partition that this member is revoking can be assigned back to it.
			case s.g.counts.free(t.Topic, partition) || m.revoking.has(t.Topic, partition):
				take.Partitions = append(take.Partitions, partition)
			default:
				d.unreleased = true
			}
		}
		if len(take.Partitions) > 0 {
			d.take = append(d.take, take)
		}
	}
	return &d
}

// dropUnsubscribed revokes the member's partitions of topics that it no longer subscribes to. It
// assigns no partitions and does not advance the member epoch.
func (s *step) dropUnsubscribed(m *member, held *reported) *member {
	wanted := s.subscribedTopics(m)
	var keep, revoke ownedBuilder
	revoke.addAll(m.revoking)
	dropped := false
	for _, t := range m.assigned {
		into := &keep
		if !wanted.has(t.TopicID) {
			into, dropped = &revoke, true
		}
		for i, partition := range t.Partitions {
			into.add(t.TopicID, partition, t.AssignmentEpochs[i])
		}
	}
	if !dropped {
		return m
	}
	next := m.withEpoch(m.epoch)
	next.assigned = keep.build()
	if revoking := revoke.build(); held.hasAny(revoking) {
		next.state, next.revoking = UnrevokedPartitions, revoking
	}
	return next
}

// topicSet is a member's subscription.
type topicSet struct {
	topics Topics
	// named and matched are sorted.
	named, matched []string
}

// has reports whether a topic exists and is subscribed to.
func (t topicSet) has(id kafka.TopicID) bool {
	name, exists := t.topics.TopicName(id)
	_, named := slices.BinarySearch(t.named, name)
	_, matched := slices.BinarySearch(t.matched, name)
	return exists && (named || matched)
}

func (s *step) subscribedTopics(m *member) topicSet {
	set := topicSet{topics: s.Topics, named: m.SubscribedTopicNames}
	if resolved := s.g.resolved(m.regex()); resolved != nil {
		set.matched = resolved.Topics
	}
	return set
}
