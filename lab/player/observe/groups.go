package observe

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/readable"
	"odradek/core/coordinator/group"
	"odradek/core/coordinator/group/classic"
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"
)

// groupView is the last known state of a group.
type groupView struct {
	Group
	coordinator *coordinatorView
	// narrated is the last generation whose outcome has been reported.
	narrated int32
}

// classicGroup is a group whose members are not in its records during a rebalance.
type classicGroup interface {
	Generation() kafka.Generation
	Members() []classic.Member
}

// Groups returns the consumer groups, sorted by name.
func (o *Observer) Groups() []Group {
	groups := []Group{}
	for _, name := range slices.Sorted(maps.Keys(o.groups)) {
		g, _ := o.Group(name)
		groups = append(groups, g)
	}
	return groups
}

// Group returns a consumer group.
func (o *Observer) Group(name string) (Group, bool) {
	view := o.groups[name]
	if view == nil {
		return Group{}, false
	}
	g := view.Group
	g.Coordinator = o.coordinatorName(view.coordinator)
	g.Offsets = append([]Offset{}, g.Offsets...)
	g.Members = append([]Member{}, g.Members...)
	for i, m := range g.Members {
		g.Members[i].Partitions = append([]string{}, m.Partitions...)
	}
	return g, true
}

// sampleGroups updates a coordinator's groups. written is set if its log has grown. Like the
// other functions that take a coordinator's types, it is not a method: see package opaque.
func sampleGroups(o *Observer, c *coordinatorView, machine *group.Coordinator, written bool) {
	for name, size := range machine.MemberCounts("") {
		view := o.groups[name]
		if view == nil {
			view = &groupView{Group: Group{Name: name}, coordinator: c}
			o.groups[name] = view
		}
		if view.coordinator.node != c.node {
			o.narrate(KindGroup, c.node.Name(), "becomes the coordinator of group %s", readable.Line(name))
		}
		view.coordinator = c
		live := machine.Inspect(name)
		if written || live.State() != view.State || size != len(view.Members) {
			copyGroup(o, view, live)
			o.narrateAssignment(view)
		}
		if written {
			offsets := offsetsOf(machine, name)
			c.whenReplicated(func() { view.Offsets = offsets })
		}
	}
	if written {
		maps.DeleteFunc(o.groups, func(name string, view *groupView) bool {
			return view.coordinator.Partition == c.Partition && machine.Inspect(name) == nil
		})
	}
}

func offsetsOf(machine *group.Coordinator, name string) (offsets []Offset) {
	for key, value := range machine.Offsets(name) {
		offsets = append(offsets, Offset{
			Partition: partitionName(key.Topic, key.Partition),
			Offset:    int64(value.Offset),
		})
	}
	return offsets
}

func copyGroup(o *Observer, view *groupView, live group.Group) {
	view.Protocol = string(live.Type())
	view.State = live.State()
	if g, ok := live.(classicGroup); ok {
		view.Generation = int32(g.Generation())
		view.Members = classicMembers(g)
	} else {
		view.Generation, view.Members = consumerMembers(o, live)
	}
	slices.SortFunc(view.Members, func(a, b Member) int {
		return cmp.Or(cmp.Compare(a.Client, b.Client), cmp.Compare(a.ID, b.ID))
	})
}

func classicMembers(g classicGroup) (members []Member) {
	for _, m := range g.Members() {
		member := Member{ID: m.MemberID, Client: m.ClientID}
		var assignment kmsg.ConsumerMemberAssignment
		if assignment.ReadFrom(m.Assignment) == nil {
			for _, topic := range assignment.Topics {
				for _, index := range topic.Partitions {
					name := partitionName(topic.Topic, kafka.Partition(index))
					member.Partitions = append(member.Partitions, name)
				}
			}
		}
		members = append(members, member)
	}
	return members
}

// consumerMembers reads a group of the consumer protocol. A member owns a partition until it has
// confirmed the revocation.
func consumerMembers(o *Observer, g group.Group) (epoch int32, members []Member) {
	owned := map[string][]record.AssignedPartitions{}
	for stored := range g.Stored() {
		switch r := stored.(type) {
		case *record.ConsumerGroupMetadata:
			epoch = int32(r.Value.Epoch)
		case *record.ConsumerGroupMemberMetadata:
			members = append(members, Member{ID: r.MemberID, Client: r.Value.ClientID})
		case *record.ConsumerGroupCurrentMemberAssignment:
			owned[r.MemberID] = slices.Concat(r.Value.AssignedPartitions,
				r.Value.PartitionsPendingRevocation)
		}
	}
	for i, m := range members {
		members[i].Partitions = o.partitionNames(owned[m.ID])
	}
	return epoch, members
}

func (o *Observer) partitionNames(assigned []record.AssignedPartitions) (names []string) {
	for id := range partitionsOf(o.metadata) {
		includes := func(a record.AssignedPartitions) bool {
			return a.TopicID == id.Topic && slices.Contains(a.Partitions, id.Partition)
		}
		if slices.ContainsFunc(assigned, includes) {
			names = append(names, partitionName(o.metadata.TopicByID(id.Topic).Name, id.Partition))
		}
	}
	return names
}

// narrateAssignment reports the outcome of a rebalance, once per generation.
func (o *Observer) narrateAssignment(g *groupView) {
	if g.State != classic.Stable.String() || g.Generation == g.narrated {
		return
	}
	g.narrated = g.Generation
	var shares []string
	for _, m := range g.Members {
		partitions := cmp.Or(listPartitions(m.Partitions), "nothing")
		shares = append(shares, readable.Line(m.Client)+" has "+partitions)
	}
	counter := "generation"
	if g.Protocol != string(group.Classic) {
		counter = "epoch"
	}
	o.narrate(KindGroup, g.coordinator.node.Name(), "completes %s %d of group %s: %s", counter,
		g.Generation, readable.Line(g.Name), strings.Join(shares, "; "))
}

func (o *Observer) narrateRebalance(n *nodeView, name, cause string) {
	if g := o.groups[name]; g != nil && g.coordinator.node != n {
		return // a coordinator that has been replaced, and does not know it
	}
	o.narrate(KindGroup, n.Name(), "starts a rebalance of group %s: %s", readable.Line(name), cause)
}
