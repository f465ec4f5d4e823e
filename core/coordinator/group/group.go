package group

import (
	"iter"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator/group/classic"
	"odradek/core/coordinator/group/internal/timer"
	"odradek/core/coordinator/group/offset"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

// Type is a group type, as reported by ListGroups.
type Type string

// Group types.
const (
	Classic  Type = "classic"
	Consumer Type = "consumer"
)

// Group is the interface common to all group types.
type Group interface {
	Type() Type
	// State returns the state name reported by ListGroups.
	State() string
	ProtocolType() string
	// Size returns the number of members.
	Size() int
	// Bytes returns the approximate memory of the group, and Growth what a request would add to it.
	Bytes() int
	Growth(kmsg.Request) int
	// Begin starts the member sessions after loading.
	Begin(s *Step)
	// Expired handles one of the group's timers.
	Expired(s *Step, t *timer.Timer)
	// Retire stops the group's timers when the group is removed or replaced.
	Retire()

	// MayCommit checks that the committer may commit offsets for the topics.
	MayCommit(s *Step, c offset.Committer, topics []offset.CommitTopic) kafka.ErrorCode
	// MayFetch validates the member ID and epoch of an OffsetFetch.
	MayFetch(memberID *string, memberEpoch kafka.MemberEpoch) kafka.ErrorCode
	// MayDeleteOffsets checks that the group allows OffsetDelete.
	MayDeleteOffsets() kafka.ErrorCode
	// MayDelete checks that the group can be deleted.
	MayDelete() kafka.ErrorCode
	// SubscribedTo reports whether the group is subscribed to a topic. If the members are consumers
	// whose subscriptions are unknown, it returns true for every topic.
	SubscribedTo(topic string) bool
	// Expiry returns the start of the offsets' retention period. ok is false if no offset can expire
	// at present.
	Expiry() (from offset.Expiry, ok bool)
	// Idle reports whether the group may be deleted when it has no offsets.
	Idle() bool
	// Tombstones returns the records that delete the group, but not its offsets.
	Tombstones() []record.Record
	// Stored yields the group's records as a compacted log would hold them, without offsets.
	Stored() iter.Seq[record.Record]
}

// classicGroup adapts a classic group to Group.
type classicGroup struct{ *classic.Group }

var _ Group = classicGroup{}

// Type implements Group.
func (g classicGroup) Type() Type { return Classic }

// State implements Group.
func (g classicGroup) State() string { return g.Group.State().String() }

// Begin implements Group.
func (g classicGroup) Begin(s *Step) { g.Group.Begin(s.classic()) }

// Expired implements Group.
func (g classicGroup) Expired(s *Step, t *timer.Timer) { g.Group.Expired(s.classic(), t) }

// MayCommit implements Group.
func (g classicGroup) MayCommit(s *Step, c offset.Committer,
	_ []offset.CommitTopic) kafka.ErrorCode {
	return g.Group.MayCommit(s.classic(), c)
}

// MayFetch implements Group. Any client may fetch.
func (g classicGroup) MayFetch(*string, kafka.MemberEpoch) kafka.ErrorCode { return kafka.None }

// Tombstones implements Group.
func (g classicGroup) Tombstones() []record.Record { return []record.Record{g.Tombstone()} }

// group returns the group with the ID, or nil.
func (c *Coordinator) group(id string) Group {
	g, _ := c.groups.Get(id)
	return g
}

// put adds a group, replacing any other with its ID.
func (c *Coordinator) put(id string, g Group) {
	if old := c.group(id); old != nil {
		old.Retire()
	}
	c.groups.Put(id, g)
}

// remove removes an existing group. If the group still has committed offsets, an empty classic
// group takes its place, because offsets must belong to a group.
func (c *Coordinator) remove(id string) {
	c.group(id).Retire()
	c.groups.Delete(id)
	if c.offsets.Has(id) {
		c.newClassic(id, kafka.NoTimestamp)
	}
}

// classic returns the classic group with the ID, or nil.
func (c *Coordinator) classic(id string) *classic.Group {
	if g, ok := c.group(id).(classicGroup); ok {
		return g.Group
	}
	return nil
}

// newClassic creates and adds a classic group.
func (c *Coordinator) newClassic(id string, now kafka.Timestamp) *classic.Group {
	g := classic.New(id, c.timers, now)
	c.groups.Put(id, classicGroup{g})
	return g
}
