package share

import (
	"cmp"
	"slices"

	"odradek/core/assert"
	"odradek/core/base/opaque"
	"odradek/core/coordinator/group/assign"
	"odradek/core/coordinator/group/consumer"
	"odradek/core/coordinator/group/internal/namelist"
	"odradek/core/coordinator/group/internal/timer"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
	"odradek/core/order"
)

// initialEpoch is the group epoch and the assignment epoch of a new group.
const initialEpoch kafka.MemberEpoch = 1

type (
	memberMetadata    = record.ShareGroupMemberMetadataValue
	currentAssignment = record.ShareGroupCurrentMemberAssignmentValue
)

// Group is a share group.
type Group struct {
	// WorkExceeds is set by the caller to a batch size that the result of Work has exceeded. Storing
	// a result clears it.
	WorkExceeds int

	id string

	// Each record type has its own field, because compaction can reorder or remove any of them. A
	// nil pointer means that there is no record.
	metadata   *record.ShareGroupMetadataValue
	assignment *record.ShareGroupTargetAssignmentMetadataValue
	listed     *record.ShareGroupStatePartitionMetadataValue
	members    opaque.Map[string, *member]
	targets    opaque.Map[string, assign.Set]
	current    opaque.Map[string, *currentAssignment]

	// lists holds the members' subscriptions.
	lists namelist.Pool
	// summary is nil if listed or the distinct subscriptions have changed since it was computed.
	summary *summary
	// bytes is the approximate memory of the records, except for lists.
	bytes int

	// sessions fires no later than the first session deadline.
	sessions timer.Timer
	timers   *timer.Queue
	// settled is set if the group had no pending work at topic metadata version settledAt, and only
	// current assignments have changed since. Heartbeats then skip the checks that scan all members.
	settled   bool
	settledAt int64
}

type member struct {
	memberMetadata
	// deadline is the end of the session, or 0 until Expire has started the session.
	deadline kafka.Instant
	// polls counts consecutive heartbeats that found the member's partitions uninitialized.
	polls int
}

// New returns a group without records.
func New(id string, timers *timer.Queue) *Group {
	return &Group{id: id, timers: timers, sessions: timer.Timer{Group: id},
		members: order.NewMap[string, *member](cmp.Compare[string]),
		targets: order.NewMap[string, assign.Set](cmp.Compare[string]),
		current: order.NewMap[string, *currentAssignment](cmp.Compare[string])}
}

// ID returns the group ID.
func (g *Group) ID() string { return g.id }

// Exists reports whether the group has any record.
func (g *Group) Exists() bool {
	return g.metadata != nil || g.assignment != nil || g.listed != nil ||
		g.members.Len()+g.targets.Len()+g.current.Len() > 0
}

// Empty reports whether the group has no members.
func (g *Group) Empty() bool { return g.members.Len() == 0 }

// State returns the state that ListGroups reports.
func (g *Group) State() string {
	if g.Empty() {
		return "Empty"
	}
	return "Stable"
}

// Verify asserts the invariants that hold between two operations.
func (g *Group) Verify() {
	assert.That(g.Exists(), "a share group in memory has records")
	g.verifySize()
	for _, m := range g.members.Entries() {
		assert.That(g.sessions.Set(), "a share group with members has a session timer")
		assert.That(slices.IsSorted(m.SubscribedTopicNames), "a subscription is sorted")
	}
}

func (g *Group) epoch() kafka.MemberEpoch {
	if g.metadata == nil {
		return initialEpoch
	}
	return g.metadata.Epoch
}

func (g *Group) assignmentEpoch() kafka.MemberEpoch {
	if g.assignment == nil {
		return initialEpoch
	}
	return g.assignment.AssignmentEpoch
}

func (g *Group) currentOf(memberID string) currentAssignment {
	if current, ok := g.current.Get(memberID); ok {
		return *current
	}
	return currentAssignment{PreviousMemberEpoch: kafka.LeaveEpoch}
}

func (g *Group) isSettled(topics consumer.Topics) bool {
	return g.settled && g.settledAt == topics.Version()
}
