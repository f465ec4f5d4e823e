package checks

import (
	"odradek/controller"
	"odradek/core/coordinator/group"
	"odradek/core/coordinator/group/record"
	"odradek/core/coordinator/sharestate"
	"odradek/core/coordinator/txn"
	txnrecord "odradek/core/coordinator/txn/record"
	"odradek/core/kafka"
	"odradek/sim/campaign/internal/harness"
)

// surveyCoordinators inspects the state of the node's coordinators.
func (s *survey) surveyCoordinators() {
	for _, shard := range s.shards {
		for _, c := range shard.Coordinators() {
			switch machine := c.Machine().(type) {
			case *txn.Coordinator:
				s.surveyTransactions(machine)
			case *group.Coordinator:
				s.surveyGroups(machine, s.hasOpenTransaction(c.Topic, c.Partition))
			case *sharestate.Coordinator:
				s.surveyShareState(machine)
			default:
				if s.stage >= abandoned {
					s.add(ruleResources, "not loaded %s-%d", c.Topic, c.Partition)
				}
			}
		}
	}
}

// seesAllCoordinators reports whether each partition of the internal topics has a coordinator. A
// survey misses the state of the others, as during an election.
func (c *Cleanup) seesAllCoordinators() bool {
	type partition struct {
		topic string
		index kafka.Partition
	}
	seen, want := map[partition]bool{}, 0
	for _, n := range c.run.Cluster.All {
		for _, shard := range n.Shards() {
			for _, coordinator := range shard.Coordinators() {
				seen[partition{coordinator.Topic, coordinator.Partition}] = true
			}
			partitions := 0
			for topic := range shard.Metadata().Topics() {
				if controller.IsInternal(topic.Name) {
					partitions += topic.PartitionCount()
				}
			}
			want = max(want, partitions)
		}
	}
	return len(seen) >= want
}

func (s *survey) surveyTransactions(c *txn.Coordinator) {
	for id, v := range c.Stored() {
		if v.State.Prepared() || v.State == txnrecord.Ongoing && s.stage >= abandoned ||
			s.hasExpired(v.Updated) {
			s.add(ruleTransactions, "the transactional ID %q in state %v, with epoch %d since time %d",
				id, v.State, v.Epoch, v.Updated)
		}
	}
}

// hasOpenTransaction reports whether a transaction is open in one of the node's logs.
// surveyProducers reports those that must have ended.
func (s *survey) hasOpenTransaction(topic string, p kafka.Partition) bool {
	r := s.Replica(topic, p)
	return r != nil && r.LastStableOffset() < r.HighWatermark()
}

// surveyGroups inspects a group coordinator. hanging is set if its log has an open transaction,
// whose pending commits keep their groups and offsets from expiring, as in Kafka.
//
// Limit of CL-Groups: Empty share groups never expire, and state with a client's timestamp in
// the far future is kept. A partition of __consumer_offsets with an open transaction is not checked
// for expiry.
func (s *survey) surveyGroups(c *group.Coordinator, hanging bool) {
	if s.stage < abandoned {
		return
	}
	var groups []string
	hasOffsets := map[string]bool{}
	member := func(group, id string) { s.add(ruleGroups, "the member %q of group %q", id, group) }
	for r := range c.Stored() {
		switch r := r.(type) {
		case *record.GroupMetadata:
			groups = append(groups, r.Group)
			for _, m := range r.Value.Members {
				member(r.Group, m.MemberID)
			}
		case *record.ConsumerGroupMetadata:
			groups = append(groups, r.GroupID)
		case *record.StreamsGroupMetadata:
			groups = append(groups, r.GroupID)
		case *record.ConsumerGroupMemberMetadata:
			member(r.GroupID, r.MemberID)
		case *record.ShareGroupMemberMetadata:
			member(r.GroupID, r.MemberID)
		case *record.StreamsGroupMemberMetadata:
			member(r.GroupID, r.MemberID)
		case *record.OffsetCommit:
			hasOffsets[r.Group] = true
			s.surveyOffset(r, hanging)
		}
	}
	for _, id := range groups {
		if s.stage == expired && !hasOffsets[id] && !hanging {
			s.add(ruleGroups, "the empty group %q", id)
		}
	}
}

func (s *survey) surveyOffset(r *record.OffsetCommit, hanging bool) {
	if v := r.Value; !v.TopicID.IsZero() && s.image.TopicByID(v.TopicID) == nil {
		s.add(ruleGroups, "an offset of group %q for the deleted topic %q", r.Group, r.Topic)
	} else if !hanging && s.hasExpired(max(v.CommitTimestamp, v.ExpireTimestamp)) {
		s.add(ruleGroups, "an expired offset of group %q for %s-%d", r.Group, r.Topic, r.Partition)
	}
}

func (s *survey) surveyShareState(c *sharestate.Coordinator) {
	if s.stage < abandoned {
		return
	}
	for _, key := range c.Keys() {
		if s.image.Partition(key.Partition) == nil {
			s.add(ruleGroups, "share state of group %q for a deleted topic", key.Group)
		} else if !s.Run.Cluster.Any(func(n *harness.Node) bool { return hasShareGroup(n, key.Group) }) {
			s.add(ruleGroups, "share state of the deleted group %q", key.Group)
		}
	}
	if s.stage == expired && c.Redundant() > 0 {
		s.add(ruleGroups, "%d superseded records in %s", c.Redundant(), kafka.ShareGroupStateTopic)
	}
}

// hasShareGroup reports whether a node is the coordinator of an existing share group.
func hasShareGroup(n *harness.Node, id string) bool {
	for _, shard := range n.Shards() {
		for _, c := range shard.Coordinators() {
			if machine, ok := c.Machine().(*group.Coordinator); ok && machine.ShareGroup(id) != nil {
				return true
			}
		}
	}
	return false
}
