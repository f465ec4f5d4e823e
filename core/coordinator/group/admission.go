package group

import (
	"odradek/core/base/budget"
	"odradek/core/coordinator/group/offset"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	// newGroupBytes is the claim for a group and its first member, whose size is not known yet.
	newGroupBytes = 4 << 10
	// When the budget is full, the existing groups of a partition may together grow by
	// 1/overdraftDivisor plus overdraftBytes, so that they can replace members and follow new
	// partitions.
	overdraftDivisor = 8
	overdraftBytes   = 64 << 10
)

const memoryMessage = "The coordinator's memory for groups is full (client.state.max.bytes). " +
	"Delete unused groups, or raise that broker config."

// admitsMember reports whether the budget has room for the group, member or subscription that a
// request adds, if any.
func (c *Coordinator) admitsMember(s *Step, id string, q kmsg.Request) bool {
	joins, grows := membershipChange(q)
	if !joins && !grows {
		return true
	}
	g := c.group(id)
	if g == nil {
		return !joins || c.admitsGroup(s, id, 0)
	}
	if u, _ := c.ledger.groups.Get(id); u.state < u.peak {
		return true // the group replaces members that have left
	}
	return c.admitsGrowth(s, id, g.Growth(q))
}

// membershipChange reports whether a request is a first join, and whether it can otherwise enlarge
// its group.
func membershipChange(q kmsg.Request) (joins, grows bool) {
	switch q := q.(type) {
	case *kmsg.JoinGroupRequest:
		return q.MemberID == "", true
	case *kmsg.ConsumerGroupHeartbeatRequest:
		return q.MemberEpoch == 0, q.MemberEpoch > 0 && q.SubscribedTopicNames != nil
	case *kmsg.ShareGroupHeartbeatRequest:
		return q.MemberEpoch == 0, q.MemberEpoch > 0 && q.SubscribedTopicNames != nil
	case *kmsg.StreamsGroupHeartbeatRequest:
		return q.MemberEpoch == 0, false
	}
	return false, false
}

// admitCommit checks that the budget has room for the offsets that a commit adds. g is nil if the
// commit creates its group.
func (c *Coordinator) admitCommit(s *Step, g Group, q *kmsg.OffsetCommitRequest,
	commit *offset.Commit, transactional bool) kafka.ErrorCode {
	// Far from the limit, upper bounds spare the lookup of each offset.
	account := c.ledger.account
	most := s.claimed + int64(commitBytesMax(q))
	if g != nil && account.Fits(budget.Claim{HeldBytes: account.Bytes(), Bytes: most}) {
		s.claimed = most
		c.ledger.ceiling = 0
		return kafka.None
	}
	admits := c.admitsGrowth
	if g == nil {
		admits = c.admitsGroup
	}
	if !admits(s, q.Group, c.offsets.Growth(commit, transactional)) {
		return kafka.ErrInvalidCommitOffsetSize
	}
	return kafka.None
}

// admitsGroup decides on a new group, whose owner is its family. The wider family of IDs with the
// same length counts half, so it is rejected only if no narrow family has stopped a leak.
func (c *Coordinator) admitsGroup(s *Step, id string, bytes int) bool {
	narrow, wide := 0, 0
	f := familyOf(id)
	for _, peer := range c.peers() {
		held, _ := peer.ledger.families.Get(f)
		narrow += held
		held, _ = peer.ledger.families.Get(lengthFamily(id))
		wide += held
	}
	claim := budget.Claim{Owner: "groups named like " + id, HeldBytes: int64(max(narrow, wide/2)),
		Bytes: s.claimed + int64(newGroupBytes+len(id)+bytes)}
	if !c.ledger.account.Admits(claim) {
		return false
	}
	s.claimed = claim.Bytes
	return true
}

// admitsGrowth decides on more state for an existing group, which is its own owner.
func (c *Coordinator) admitsGrowth(s *Step, id string, bytes int) bool {
	if bytes <= 0 {
		return true
	}
	u, _ := c.ledger.groups.Get(id)
	claim := budget.Claim{Owner: "group " + id, HeldBytes: int64(u.total()),
		Bytes: s.claimed + int64(bytes)}
	if c.ledger.account.Fits(claim) {
		c.ledger.ceiling = 0
	} else if !c.mayOverdraw(claim) {
		return c.ledger.account.Admits(claim) // reports the rejection
	}
	s.claimed = claim.Bytes
	return true
}

// mayOverdraw reports whether an existing group may exceed the budget. A large group that holds
// most of the shard's group memory may not, because it is the cause.
func (c *Coordinator) mayOverdraw(claim budget.Claim) bool {
	total := int64(0)
	for _, peer := range c.peers() {
		total += peer.ledger.account.Bytes()
	}
	if claim.HeldBytes > max(total/2, overdraftBytes) {
		return false
	}
	balance := c.ledger.account.Bytes()
	if c.ledger.ceiling == 0 {
		c.ledger.ceiling = balance + balance/overdraftDivisor + overdraftBytes
	}
	return balance+claim.Bytes <= c.ledger.ceiling
}

// peers returns the coordinators that share the budget, including c.
func (c *Coordinator) peers() []*Coordinator {
	if c.options.Peers == nil {
		return []*Coordinator{c}
	}
	return c.options.Peers()
}
