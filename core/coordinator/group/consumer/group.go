package consumer

import (
	"cmp"

	"odradek/core/coordinator"
	"odradek/core/coordinator/group/assign"
	"odradek/core/coordinator/group/record"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/order"
)

// Group is a consumer group. Its persistent state changes only in Apply. Its timers are not
// persisted.
type Group struct {
	id string
	// epoch is the group epoch, starting at 1.
	epoch kafka.MemberEpoch
	// metadataHash is the hash of the subscribed topics' metadata at the current group epoch.
	metadataHash int64
	// assignmentEpoch is the group epoch for which the target assignment was computed. Invariant:
	// assignmentEpoch <= epoch.
	assignmentEpoch kafka.MemberEpoch
	// assignmentTimestamp is when the targets were computed, or 0 if unknown.
	assignmentTimestamp kafka.Timestamp
	// members holds the members that have a metadata record.
	members *order.Map[string, *member]
	// targets maps member IDs to target assignments. During replay a target may precede its member.
	targets *order.Map[string, assign.Set]
	// regexes holds the resolved regular expressions.
	regexes *order.Map[string, *record.ConsumerGroupRegularExpressionValue]

	// needsRebalance makes the next step raise the group epoch. Upgrade sets it if the classic group
	// left some partitions unassigned, or may have. Applying the new epoch clears it.
	needsRebalance bool
	// regexTooLarge is set while the last resolution could not be stored, and downgradeTooLarge after
	// a downgrade could not. See TooLarge.
	regexTooLarge, downgradeTooLarge bool

	extra  extraRecords
	counts counts
	timers timers
	// refresh tracks the last check of the topic metadata.
	refresh refresh
	// resolving is the regular expression resolution in progress, or nil.
	resolving *resolution
	// resolveFor limits the next resolution of regular expressions to the topics that one client is
	// authorized to describe: the client whose request triggered the resolution.
	resolveFor coordinator.TopicFilter
}

// extraRecords tracks records in the log whose existence the other fields of Group do not show. The
// group needs this to know whether it still has records, and which tombstones to write.
type extraRecords struct {
	// epoch and assignment are set if the group epoch and the assignment epoch have a record.
	epoch, assignment bool
	// partitionMetadata holds a legacy record that Kafka stopped writing in 4.1, or is nil. The next
	// check of the topic metadata deletes the record.
	partitionMetadata *record.ConsumerGroupPartitionMetadataValue
	// orphans holds, by member ID, the current assignments of members that have no metadata record.
	// This happens during replay, where a member's assignment record can precede its metadata record.
	orphans *order.Map[string, *member]
}

// initialEpoch is the first group and assignment epoch. The first subscription raises it to 2.
// Source: Kafka, ModernGroup.
const initialEpoch kafka.MemberEpoch = 1

// New returns a group without records, for which Exists is false.
func New(id string) *Group {
	return &Group{
		id: id, epoch: initialEpoch, assignmentEpoch: initialEpoch,
		members: order.NewMap[string, *member](cmp.Compare[string]),
		targets: order.NewMap[string, assign.Set](cmp.Compare[string]),
		regexes: order.NewMap[string, *record.ConsumerGroupRegularExpressionValue](
			cmp.Compare[string]),
		extra:  extraRecords{orphans: order.NewMap[string, *member](cmp.Compare[string])},
		counts: newCounts(),
		timers: newTimers(),
	}
}

// Call is the context of one operation: the time, the client and the broker's current state.
type Call struct {
	Moment coordinator.Moment
	Client coordinator.Client
	// Settings includes the group's overrides. See Settings.For.
	Settings Settings
	Topics   Topics
	// Hashes is the caller's cache of topic hashes. Unlike Topics, it is kept from one call to the
	// next.
	Hashes *TopicHashes
	Random env.Random
	// Log may be nil.
	Log *env.Log
	// Pace is called during long computations. It may be nil.
	Pace coordinator.Pace
	// BatchBytesMax is the size limit of a batch of records, or 0 for none.
	BatchBytesMax int
}

func (c *Call) log() env.Log {
	if c.Log == nil {
		return nil //sim:unreached a broker always has one
	}
	return *c.Log
}

// Exists reports whether the group has any record. The coordinator drops a group that has none.
func (g *Group) Exists() bool {
	return g.extra.epoch || g.extra.assignment || g.extra.partitionMetadata != nil ||
		g.members.Len() > 0 || g.extra.orphans.Len() > 0 || g.targets.Len() > 0 || g.regexes.Len() > 0
}

// ID returns the group ID.
func (g *Group) ID() string { return g.id }

// Empty reports whether the group has no members. An empty group can be deleted, become classic, or
// have its offsets reset.
func (g *Group) Empty() bool { return g.members.Len() == 0 }

// GroupState is the state of a group, named as in Kafka.
type GroupState string

// The states of a consumer group.
const (
	GroupEmpty       GroupState = "Empty"
	GroupAssigning   GroupState = "Assigning"
	GroupReconciling GroupState = "Reconciling"
	GroupStable      GroupState = "Stable"
)

// State returns the group's state. It scans all members.
func (g *Group) State() GroupState {
	if g.Empty() {
		return GroupEmpty
	}
	if g.epoch > g.assignmentEpoch {
		return GroupAssigning
	}
	for _, m := range g.members.Entries() {
		if !m.reconciledTo(g.assignmentEpoch) {
			return GroupReconciling
		}
	}
	return GroupStable
}

// Subscribed reports whether a member subscribes to a topic, by name or regular expression. Offsets
// of subscribed topics do not expire.
func (g *Group) Subscribed(topic string) bool { return g.counts.names.Has(topic) }

// SubscribedTopics returns the topics for which Subscribed is true.
func (g *Group) SubscribedTopics() (names []string) {
	for name := range g.counts.names.Entries() {
		names = append(names, name)
	}
	return names
}

// staticMember returns the member with the instance ID, or nil.
func (g *Group) staticMember(instance string) *member {
	id, found := g.counts.instances[instance]
	if !found {
		return nil
	}
	m, _ := g.members.Get(id)
	return m
}

// target returns a member's target assignment.
func (g *Group) target(memberID string) assign.Set {
	set, _ := g.targets.Get(memberID)
	return set
}
