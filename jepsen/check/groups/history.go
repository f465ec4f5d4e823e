package groups

import (
	"time"

	"odradek/core/kafka"
	"odradek/jepsen/check"
)

// Group is a group.id.
type Group string

// MemberID identifies one incarnation of a member. The coordinator generates it in the classic
// protocol, and the member in the consumer protocol.
type MemberID string

// InstanceID is a group.instance.id; "" for a dynamic member. Source: KIP-345.
type InstanceID string

// Epoch is a generation of the classic protocol or a member epoch of the consumer
// protocol (KIP-848).
type Epoch int32

// NoEpoch is the epoch of a commit from a non-member, which uses the group only to store offsets.
const NoEpoch Epoch = -1

// Kind is the type of a membership request.
type Kind uint8

const (
	// Joins is a JoinGroup, or a ConsumerGroupHeartbeat at epoch 0.
	Joins Kind = iota
	// Syncs is a SyncGroup.
	Syncs
	// Beats is a Heartbeat, or a ConsumerGroupHeartbeat at an epoch above 0.
	Beats
	// Leaves is a LeaveGroup, or a ConsumerGroupHeartbeat at epoch -1 or -2.
	Leaves
)

// Request is a member's request to its coordinator, with the response.
type Request struct {
	check.Operation
	Kind     Kind
	Group    Group
	Member   MemberID
	Instance InstanceID
	// Given is set if the request had no member ID, and the response assigned Member.
	Given bool
	// Consumer is set for the consumer protocol.
	Consumer bool
	// RequestEpoch is the epoch in the request, and ResponseEpoch the epoch in a successful response.
	RequestEpoch, ResponseEpoch Epoch
	// Subscribed is the member's subscription, or nil if the request omits it.
	Subscribed []kafka.TopicID
	// Code is the response's error code, or None if there was no response.
	Code kafka.ErrorCode
	// Sent and Received are the times of the call and the return, relative to the start of the run.
	Sent, Received time.Duration
	// Owes is set if the member may have partitions to revoke after this response, including
	// revocations requested in a lost response. Consumer protocol only.
	Owes bool
	// Session and Rebalance are the member's timeouts.
	Session, Rebalance time.Duration
}

// confirmed reports whether the response confirms that the member belongs to the group.
func (a *Request) confirmed() bool {
	return a.Outcome != check.Unknown && (a.Code == kafka.None ||
		a.Kind == Beats && !a.Consumer && a.Code == kafka.ErrRebalanceInProgress)
}

// Tenure is an interval in which a member considers itself the owner of a partition. In the classic
// protocol, each generation starts a new tenure.
type Tenure struct {
	Group     Group
	Member    MemberID
	Consumer  bool
	Partition kafka.TopicPartition
	// Epoch is the generation or member epoch in which the partition was assigned.
	Epoch Epoch
	// Begin is when the assignment arrived. End is when the member stopped processing the partition,
	// before it notified the coordinator, or check.Never.
	Begin, End check.Event
}

// Value is a committed offset with the metadata that identifies its commit.
type Value struct {
	Offset   kafka.Offset
	Metadata string
}

// None returns the value of a partition without a committed offset.
func None() Value { return Value{Offset: kafka.NoOffset} }

// Commit is one partition's part of an OffsetCommit request. A retry is a separate commit with a
// different value, because each attempt may take effect.
type Commit struct {
	check.Operation
	Group     Group
	Member    MemberID
	Instance  InstanceID
	Consumer  bool
	Epoch     Epoch
	Partition kafka.TopicPartition
	Value     Value
	// Code is the response's error code, or None if there was no response.
	Code kafka.ErrorCode
}

// Read is one partition's part of an OffsetFetch. It is ignored unless its outcome is OK.
type Read struct {
	check.Operation
	Group     Group
	Partition kafka.TopicPartition
	Value     Value
}

// Delete is the removal of a committed offset by OffsetDelete or DeleteGroups.
type Delete struct {
	check.Operation
	Group     Group
	Partition kafka.TopicPartition
}

// Start is the offset at which a member began to consume a newly assigned partition.
type Start struct {
	ID        int
	Group     Group
	Member    MemberID
	Partition kafka.TopicPartition
	At        check.Event
	Offset    kafka.Offset
}

// Take is a range of records, [From, To), that a member consumed. If Skipped is set, the member
// skipped them because the broker reported them as deleted.
type Take struct {
	ID        int
	Group     Group
	Member    MemberID
	Partition kafka.TopicPartition
	At        check.Event
	From, To  kafka.Offset
	Skipped   bool
}

// Description is a DescribeGroups or ConsumerGroupDescribe response for one group.
type Description struct {
	check.Operation
	Group    Group
	Consumer bool
	// State is Kafka's name for the group state: Stable, Reconciling, PreparingRebalance ...
	State string
	// Epoch and AssignmentEpoch are set only for the consumer protocol.
	Epoch, AssignmentEpoch Epoch
	Members                []Described
}

// Described is one member in a description.
type Described struct {
	Member   MemberID
	Instance InstanceID
	// Epoch and Subscribed are the member epoch and the subscription. Both are set only for the
	// consumer protocol.
	Epoch      Epoch
	Subscribed []kafka.TopicID
	// Regex is set if the member also subscribes by regular expression.
	Regex bool
	// Assigned and Target are the current and the target assignment. A classic group has no target
	// assignment.
	Assigned, Target []kafka.TopicPartition
}

// Topic describes a topic that groups subscribe to.
type Topic struct {
	ID kafka.TopicID
	// Partitions is the partition count before the first member joined.
	Partitions int32
}

// End is a partition's readable range at the end of a run.
type End struct {
	Partition     kafka.TopicPartition
	LogStart, End kafka.Offset
}

// Settlement records a group's progress after all faults healed. The group must converge and
// consume every record within Bound.
type Settlement struct {
	Group Group
	// Healed is when all faults had healed. Settled is when a description first showed exactly the
	// live members, with all partitions assigned. Finished is when every record was consumed and
	// committed. Settled and Finished are negative if the group never got that far.
	Healed, Settled, Finished time.Duration
	// Bound is the time allowed after Healed for both Settled and Finished.
	Bound time.Duration
	// Ends lists the partitions that the group had to consume.
	Ends []End
	// Story describes the state of a group that did not converge.
	Story string
}

// Load records how long a restarted coordinator took to serve a group.
type Load struct {
	Group Group
	// Began is when the broker came back. Served is when it first served an OffsetFetch for the
	// group, or negative if it never did.
	Began, Served time.Duration
	Bound         time.Duration
	// Code is the last error before Served.
	Code kafka.ErrorCode
}

// Rules describes the guarantees of the cluster under test.
type Rules struct {
	// Expires allows an offset to expire as soon as no member subscribes to its topic, because of a
	// short retention or large clock jumps.
	Expires bool
	// Vanishes allows a group without members and offsets to be deleted, which resets its epoch.
	Vanishes bool
}

// Loading is an interval in which a coordinator's responses are unreliable, for one of two reasons.
// Either it had not loaded its members yet: as in Kafka, it then answers a classic Heartbeat
// without an error, so that members wait instead of rejoining. Or it had been paused and did not
// know that it had been replaced: it may then also respond to JoinGroup with a stale generation.
type Loading struct{ From, To check.Event }

// Coordinator is like History.Reloads and History.Loading, but for the coordinator of one group.
type Coordinator struct {
	Reloads []check.Event
	Loading []Loading
}

// History holds the members' operations and their results, in any order.
type History struct {
	Rules        Rules
	Requests     []Request
	Tenures      []Tenure
	Commits      []Commit
	Reads        []Read
	Deletes      []Delete
	Starts       []Start
	Takes        []Take
	Descriptions []Description
	Topics       []Topic
	Settlements  []Settlement
	Loads        []Load
	// Reloads are the events at which a coordinator had reloaded its log. A reload loses the
	// unpersisted state of a classic group: a member that left after the last completed SyncGroup is a
	// member again until its session expires.
	Reloads []check.Event
	// Loading lists the intervals in which a coordinator was loading its log.
	Loading []Loading
	// Coordinators holds the reloads and loading intervals that affect a single group. An observer
	// that cannot tell coordinators apart uses Reloads and Loading instead, which apply to all groups.
	Coordinators map[Group]Coordinator
	// Names holds the topic names for messages.
	Names map[kafka.TopicID]string
	// MayExpire reports whether the retention of offsets can have passed between two events. If it is
	// set, it narrows Rules.Expires.
	MayExpire func(from, to check.Event) bool `json:"-"`
}
