package consumer

import "odradek/core/kafka"

// consumerCommitVersion is the first OffsetCommit version that carries a member epoch, which
// consumer-protocol members need.
const consumerCommitVersion = 9

// CommitCheck validates the individual partitions of an OffsetCommit.
type CommitCheck struct {
	// m is the committing member, and epoch is the older member epoch in its request. m is nil if all
	// partitions may be committed.
	m     *member
	epoch kafka.MemberEpoch
}

// Committer identifies the sender of an offset commit.
type Committer struct {
	MemberID string
	// Epoch is the member epoch, a classic member's generation, or -1 for none.
	Epoch kafka.MemberEpoch
	// Version is the request version. It is ignored if Transactional is set.
	Version       int16
	Transactional bool
}

// CheckCommit validates the committer and returns the check to run on each partition.
//
// An empty group accepts commits without an epoch, such as an administrator's offset reset. A
// member at its current epoch can commit any partition. With an older epoch it can commit the
// partitions that it has owned since that epoch, because the request may have been in flight
// (KIP-1251). Errors: UNKNOWN_MEMBER_ID, UNSUPPORTED_VERSION, STALE_MEMBER_EPOCH, and
// ILLEGAL_GENERATION for a classic member.
func (g *Group) CheckCommit(by Committer) (CommitCheck, kafka.ErrorCode) {
	if by.Epoch < 0 && g.Empty() {
		return CommitCheck{}, kafka.None
	}
	m, f := g.find(by.MemberID)
	switch {
	case f != nil:
		return CommitCheck{}, f.code
	case !m.classic() && !by.Transactional && by.Version < consumerCommitVersion:
		return CommitCheck{}, kafka.ErrUnsupportedVersion
	case by.Epoch == m.epoch:
		return CommitCheck{}, kafka.None
	case by.Epoch > m.epoch:
		return CommitCheck{}, m.stale()
	}
	return CommitCheck{m, by.Epoch}, kafka.None
}

// Partition checks that a partition may be committed. topic is zero for an unknown topic.
func (c CommitCheck) Partition(topic kafka.TopicID, partition kafka.Partition) kafka.ErrorCode {
	if c.m == nil {
		return kafka.None
	}
	epoch, has := c.m.assigned.epoch(topic, partition)
	if !has {
		epoch, has = c.m.revoking.epoch(topic, partition)
	}
	if !has || c.epoch < epoch {
		return c.m.stale()
	}
	return kafka.None
}

// CheckFetch validates an OffsetFetch, which must have a member's current epoch, or neither a
// member ID nor an epoch. Errors: UNKNOWN_MEMBER_ID, STALE_MEMBER_EPOCH, ILLEGAL_GENERATION.
func (g *Group) CheckFetch(memberID *string, epoch kafka.MemberEpoch) kafka.ErrorCode {
	if memberID == nil && epoch < 0 {
		return kafka.None
	}
	m, f := g.find(text(memberID))
	if f != nil {
		return f.code
	}
	if epoch != m.epoch {
		return m.stale()
	}
	return kafka.None
}

// stale returns the error for an epoch mismatch.
func (m *member) stale() kafka.ErrorCode {
	if m.classic() {
		return kafka.ErrIllegalGeneration
	}
	return kafka.ErrStaleMemberEpoch
}
