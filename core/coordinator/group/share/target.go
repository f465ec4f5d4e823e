package share

import (
	"cmp"
	"slices"
	"time"

	"odradek/core/coordinator/group/assign"
	"odradek/core/coordinator/group/internal/metadatahash"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
	"odradek/core/order"
)

// rebalance writes a new group epoch.
func (g *Group) rebalance(c *Call, epoch kafka.MemberEpoch, hash int64, cause string) {
	c.Decision.Write(g.epochRecord(epoch, hash))
	c.Log.Info("group rebalance started", "group", g.id, "epoch", epoch, "cause", cause,
		"client_id", c.Client.ID)
}

// metadataHash hashes the metadata of the named topics (KIP-1101). names must be sorted.
func metadataHash(c *Call, names []string) int64 {
	var hashes []int64
	for _, name := range names {
		c.Pace.Work(1)
		if id, ok := c.Topics.TopicID(name); ok {
			hashes = append(hashes, c.Hashes.Of(c.Topics, id, name))
		}
	}
	return metadatahash.Group(hashes)
}

// targeted returns the union of the members' target assignments.
func (g *Group) targeted(c *Call) assign.Set {
	var all []kafka.TopicPartition
	seen := map[kafka.TopicPartition]bool{}
	for id := range g.members.Entries() {
		target, _ := g.targets.Get(id)
		for _, p := range flatten(target) {
			if !seen[p] {
				seen[p] = true
				all = append(all, p)
			}
		}
		c.Pace.Work(len(target))
	}
	return setOf(all)
}

// hasTargets reports whether any member's target assignment has a partition.
func (g *Group) hasTargets() bool {
	for id := range g.members.Entries() {
		if target, _ := g.targets.Get(id); len(target) > 0 {
			return true
		}
	}
	return false
}

// assignmentDelay returns the time left in the assignment interval. A timestamp in the future means
// that the clock was set back, and causes no delay.
func (h *heartbeat) assignmentDelay() time.Duration {
	last := h.g.assignment
	if last == nil || last.AssignmentTimestamp == 0 || last.AssignmentTimestamp > h.Wall {
		return 0
	}
	age := kafka.Milliseconds(int64(h.Wall - last.AssignmentTimestamp))
	return max(h.Settings.AssignmentInterval-age, 0)
}

// retarget computes the target assignment and writes the targets that change.
func (h *heartbeat) retarget(assignable assign.Set) {
	g := h.g
	resolved := map[*string][]kafka.TopicID{} // by the address of a shared list
	resolve := func(names []string) []kafka.TopicID {
		if len(names) == 0 {
			return nil
		}
		ids, found := resolved[&names[0]]
		if !found {
			ids = topicIDs(names, h.Topics)
			slices.SortFunc(ids, kafka.TopicID.Compare)
			resolved[&names[0]] = ids
			h.Pace.Work(len(names))
		}
		return ids
	}
	members := []assign.Member{{ID: h.memberID, Topics: resolve(h.names), Target: h.target}}
	for id, m := range g.members.Entries() {
		if id != h.memberID {
			target, _ := g.targets.Get(id)
			members = append(members, assign.Member{ID: id, Target: target,
				Topics: resolve(m.SubscribedTopicNames)})
		}
	}
	order.Sort(members, func(a, b assign.Member) int { return cmp.Compare(a.ID, b.ID) })
	for i, target := range assignSimple(members, assignable, h.Pace) {
		id := members[i].ID
		if id == h.memberID {
			h.target = target
		}
		if !g.targets.Has(id) || !target.Equal(members[i].Target) {
			h.Decision.Write(g.targetRecord(id, target))
		}
	}
	h.assignmentEpoch = h.epoch
	h.Decision.Write(&record.ShareGroupTargetAssignmentMetadata{GroupID: g.id,
		Value: &record.ShareGroupTargetAssignmentMetadataValue{AssignmentEpoch: h.epoch,
			AssignmentTimestamp: h.Wall}})
}
