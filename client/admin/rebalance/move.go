package rebalance

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin"
	"odradek/core/placement"
)

// Resumed is the reason of an operator's reassignment that is in flight and keeps its target.
const Resumed placement.Reason = "resumed"

// Move is the reassignment of one partition.
type Move struct {
	admin.PartitionID
	// From has the replicas from before any reassignment in flight.
	From, To []int32
	Reason   placement.Reason
	// ByHealer is set for a move of the controller, which the plan only waits for. Inherited is set
	// if an operator's reassignment is in flight.
	ByHealer, Inherited bool

	// basis is the assignment that the plan started from; see Assignments.target.
	basis   []int32
	topicID kadm.TopicID
	// drains is set for a move of a drain, which also applies to excluded topics.
	drains bool
	// dirs has the planned directory of each new replica whose broker has several.
	dirs map[int32]string
}

// String returns TOPIC-PARTITION.
func (m Move) String() string { return nameOf(m.PartitionID) }

// Removed returns the brokers that lose their replica.
func (m Move) Removed() []int32 { return admin.Without(m.From, m.To) }

func (m Move) added() []int32 { return admin.Without(m.To, m.From) }

// isStarted reports whether the partition had its target when the plan was computed.
func (m Move) isStarted() bool { return slices.Equal(m.To, m.basis) }

func (m Move) isDeleted(now Assignments) bool {
	topic, exists := now.Metadata.Topics[m.Topic]
	return !exists || topic.ID != m.topicID
}

func (m Move) isOutdated(now Assignments) bool {
	target := now.target(m.PartitionID)
	switch {
	case m.isDeleted(now):
		return true
	case slices.Equal(target, m.To):
		return false
	case now.excludesAny(admin.Without(m.To, m.basis)), !m.drains && now.excludesTopic(m.Topic):
		return true
	}
	required := admin.Without(m.To, m.basis)
	if len(m.To) < len(m.basis) {
		required = m.To
	}
	return !slices.Equal(target, m.basis) || slices.ContainsFunc(required, now.isDown)
}

// isDiverted reports whether the partition has another new target because this one is now excluded,
// as when a second drain takes the move over.
func (m Move) isDiverted(now Assignments) bool {
	return now.excludesAny(m.added()) && !admin.SameBrokers(now.target(m.PartitionID), m.From)
}
