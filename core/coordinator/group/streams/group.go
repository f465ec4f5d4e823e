package streams

import (
	"cmp"

	"odradek/core/coordinator/group/internal/metadatahash"
	"odradek/core/coordinator/group/record"
	"odradek/core/coordinator/group/streams/internal/topology"
	"odradek/core/kafka"
	"odradek/core/order"
)

// Group is a streams group.
type Group struct {
	id string

	// The persistent state. A pointer is nil if there is no such record.
	metadata   *record.StreamsGroupMetadataValue
	assignment *record.StreamsGroupTargetAssignmentMetadataValue
	topology   *topology.Topology
	members    *order.Map[string, *member]

	owners   owners
	timers   timers
	resolved resolved
	// progress has the task offsets that each member has reported.
	progress    map[string]progress
	description description
	// shutdownBy is the ID of the first member that requested an application shutdown. It is cleared
	// when the group becomes empty.
	shutdownBy string
	// endpointEpoch versions the routing table for interactive queries. It increases when a member
	// with an endpoint gets different tasks.
	endpointEpoch int32
	// bytes is the approximate memory of members and progress, and topologyBytes that of topology.
	bytes, topologyBytes int
}

// initialEpoch is the group epoch and the assignment epoch before the first member joins.
const initialEpoch kafka.MemberEpoch = 1

// New returns a group without records.
func New(id string) *Group {
	return &Group{id: id, members: order.NewMap[string, *member](cmp.Compare[string]),
		owners: newOwners(), timers: newTimers(), progress: map[string]progress{}}
}

// ID returns the group ID.
func (g *Group) ID() string { return g.id }

// Exists reports whether the group has any record.
func (g *Group) Exists() bool {
	return g.metadata != nil || g.assignment != nil || g.topology != nil || !g.Empty()
}

// Empty reports whether the group has no members.
func (g *Group) Empty() bool { return g.members.Len() == 0 }

// State returns Empty, NotReady, Assigning, Reconciling or Stable. It depends only on records.
func (g *Group) State() string {
	switch {
	case g.Empty():
		return "Empty"
	case g.topology == nil || g.topology.Epoch != g.inputs().ValidatedTopologyEpoch:
		return "NotReady"
	case g.inputs().Epoch > g.assignmentEpoch():
		return "Assigning"
	}
	for _, m := range g.members.Entries() {
		if !m.reconciledTo(g.assignmentEpoch()) {
			return "Reconciling"
		}
	}
	return "Stable"
}

// inputs returns the group epoch and the assignment inputs at that epoch.
func (g *Group) inputs() record.StreamsGroupMetadataValue {
	if g.metadata == nil {
		return record.StreamsGroupMetadataValue{Epoch: initialEpoch, ValidatedTopologyEpoch: -1}
	}
	return *g.metadata
}

func (g *Group) assignmentEpoch() kafka.MemberEpoch {
	if g.assignment == nil {
		return initialEpoch
	}
	return g.assignment.AssignmentEpoch
}

// resolved is a topology with the layout computed for it at one version of the topic metadata.
type resolved struct {
	topology *topology.Topology
	layout   *topology.Layout
	version  int64
	hash     int64
}

// resolve returns the current layout of a topology. The result is cached until the metadata of one
// of the topology's topics changes.
func (g *Group) resolve(t *topology.Topology, topics Topics) resolved {
	r := &g.resolved
	if r.topology == t && r.version == topics.Version() {
		return *r
	}
	partitions := map[string]int32{}
	var hashes []int64
	for _, name := range t.Topics {
		if count, hash := topics.Lookup(name); count > 0 {
			partitions[name], hashes = count, append(hashes, hash)
		}
	}
	if hash := metadatahash.Group(hashes); r.topology != t || r.hash != hash {
		*r = resolved{topology: t, layout: t.Resolve(partitions), hash: hash}
	}
	r.version = topics.Version()
	return *r
}
