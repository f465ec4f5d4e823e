package streams

import (
	"cmp"
	"slices"

	"odradek/core/coordinator/group/offset"
	"odradek/core/coordinator/group/streams/internal/topology"
	"odradek/core/kafka"
)

// commitVersionMin is the first version of OffsetCommit that carries a member epoch.
const commitVersionMin = 9

// CheckCommit validates an OffsetCommit or a TxnOffsetCommit. A commit can race with a heartbeat,
// so an older member epoch is accepted for the tasks that the member has owned since that epoch.
func (g *Group) CheckCommit(by offset.Committer, topics []offset.CommitTopic) kafka.ErrorCode {
	epoch, stale := kafka.MemberEpoch(by.GenerationOrEpoch), by.StaleEpochError()
	m, found := g.members.Get(by.MemberID)
	switch {
	case epoch < 0 && g.Empty(), by.Transactional && by.IsNobody():
		return kafka.None
	case !found:
		return kafka.ErrUnknownMemberID
	case !by.Transactional && by.Version < commitVersionMin:
		return kafka.ErrUnsupportedVersion
	case epoch == m.epoch:
		return kafka.None
	case epoch > m.epoch || g.topology == nil:
		return stale
	}
	for _, topic := range topics {
		for _, p := range topic.Partitions {
			if !g.ownedSince(m, epoch, topic.Name, p.Partition) {
				return stale
			}
		}
	}
	return kafka.None
}

// ownedSince reports whether a member has owned the active task of a partition since an epoch. It
// checks only one subtopology, because Kafka Streams never reads a topic in more than one.
func (g *Group) ownedSince(m *member, epoch kafka.MemberEpoch, topic string, partition int32) bool {
	readers := g.topology.Readers[topic]
	if len(readers) == 0 {
		return false
	}
	reader := topology.TaskID{Subtopology: readers[len(readers)-1], Partition: partition}
	since, owned := m.since[reader]
	return owned && since <= epoch
}

// MayFetch checks the member of an OffsetFetch. An admin client sends neither an ID nor an epoch.
func (g *Group) MayFetch(memberID *string, epoch kafka.MemberEpoch) kafka.ErrorCode {
	if memberID == nil && epoch < 0 {
		return kafka.None
	}
	m, found := g.members.Get(*cmp.Or(memberID, new(string)))
	switch {
	case !found:
		return kafka.ErrUnknownMemberID
	case epoch != m.epoch:
		return kafka.ErrStaleMemberEpoch
	}
	return kafka.None
}

// SubscribedTo reports whether the group has members and reads a topic. The offsets of such a topic
// neither expire nor can be deleted.
func (g *Group) SubscribedTo(topic string) bool {
	return !g.Empty() && g.topology != nil && len(g.topology.Readers[topic]) > 0
}

// SubscribedTopics returns the topics for which SubscribedTo is true.
func (g *Group) SubscribedTopics() []string {
	if g.topology == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(g.topology.Topics),
		func(topic string) bool { return !g.SubscribedTo(topic) })
}
