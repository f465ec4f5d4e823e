package groups

import (
	"cmp"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/coordinators"
	"odradek/broker/internal/coordination"
	"odradek/broker/internal/persister"
	"odradek/controller"
	"odradek/core/coordinator/group"
	"odradek/core/coordinator/group/consumer"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/shard"
	"odradek/core/stats"
	"odradek/core/task"
)

// CollectorDependencies are the components that a Collector uses.
type CollectorDependencies struct {
	Router    *coordination.Router
	Persister *persister.Client
	// Topics returns the shard's metadata as the group coordinators see it.
	Topics func() consumer.Topics
	// ListOffsets sends a request to a broker, which may be this one. It returns nil on failure.
	ListOffsets func(*task.Task, kafka.BrokerID, *kmsg.ListOffsetsRequest) kmsg.Response
}

// Collector collects the members, offsets and lag of the groups that a node coordinates. Each
// shard has one, which reads that shard's coordinators. A collection surveys all groups, selects
// those that fit the limits, copies their offsets, and requests each partition's end offset once.
// Every step yields. See docs/reference/metrics.md.
//
// Invariant: a group is reported with all of its offsets or none, so that no sum is partial.
type Collector struct {
	*shard.Context
	CollectorDependencies
	shards shard.Siblings[*Collector]
}

// NewCollector returns the Collector of a shard.
func NewCollector(ctx *shard.Context, d CollectorDependencies) *Collector {
	c := &Collector{Context: ctx, CollectorDependencies: d}
	c.shards = shard.Register(ctx, c)
	return c
}

// candidate is a group during a collection.
type candidate struct {
	stats.Group
	// coordinator is used only on its own shard.
	coordinator *coordinators.Coordinator
	// size is the number of partitions, and committed the time of the latest commit.
	size      int
	committed kafka.Timestamp
	isShare   bool
	// selected is set if the offsets fit the limit, and read once Group has them.
	selected, read bool
}

// Collect returns the groups of all shards.
func (c *Collector) Collect(t *task.Task) (result stats.Groups) {
	byShard := make([][]*candidate, c.World.Shards.Count())
	loaded := make([]bool, len(byShard))
	c.shards.OnAll(t, "survey groups", func(t *task.Task, owner *Collector) {
		byShard[owner.Index()], loaded[owner.Index()] = owner.survey(t)
	})
	layers := controller.ViewOf(c.Context).Layers()
	groupsMax, _ := layers.Integer(config.MetricsMaxGroups)
	offsetsMax, _ := layers.Integer(config.MetricsMaxGroupOffsets)
	all := slices.Concat(byShard...)
	reported := all[:min(len(all), int(groupsMax))]
	c.World.OnWorker(t, func() {
		slices.SortFunc(all, comparePriority)
		selectOffsets(reported, int(offsetsMax))
	})
	c.shards.OnAll(t, "copy group offsets", func(t *task.Task, owner *Collector) {
		for _, g := range byShard[owner.Index()] {
			if g.selected {
				owner.copyOffsets(g)
				t.Pace(1 + g.size)
			}
		}
	})
	c.readShareOffsets(t, reported)

	result.Complete = !slices.Contains(loaded, false)
	result.OmittedGroups = int64(len(all) - len(reported))
	result.Reported = make([]stats.Group, len(reported))
	for i, g := range all {
		t.Pace(1)
		if !g.read {
			g.Offsets = nil
			result.OmittedOffsets += int64(g.size)
			result.Complete = result.Complete && !g.selected
		}
		if i < len(reported) {
			result.Reported[i] = g.Group
		}
	}
	c.addLag(t, result.Reported)
	return result
}

// survey lists the shard's groups. loaded is false if those of a coordinator are missing.
func (c *Collector) survey(t *task.Task) (found []*candidate, loaded bool) {
	loaded = true
	for _, coordinator := range c.Router.CoordinatorsOf(&c.Router.Kinds.Group) {
		for from, more := "", true; more; {
			more = false
			machine := machineOf(coordinator)
			if machine == nil {
				loaded = false
				break
			}
			for id, members := range machine.MemberCounts(from) {
				g := &candidate{Group: stats.Group{ID: id, Members: members}, coordinator: coordinator}
				measure(c, machine, g)
				found = append(found, g)
				if t.Pace(1 + g.size) {
					from, more = id+"\x00", true // the iterator is no longer valid
					break
				}
			}
		}
	}
	return found, loaded
}

// measure is not a method, or every importer would compile the group coordinator's generic types:
// see package opaque.
func measure(c *Collector, machine *group.Coordinator, g *candidate) {
	if share := machine.ShareGroup(g.ID); share != nil {
		for _, topic := range share.InitializedTopics(c.Topics()) {
			g.size += len(topic.Partitions)
		}
		return
	}
	for _, value := range machine.Offsets(g.ID) {
		g.committed = max(g.committed, value.CommitTimestamp)
	}
	for _, name := range machine.ConsumedTopics(g.ID) {
		g.size += c.partitionCount(name)
	}
}

// partitionCount returns 0 for a topic that does not exist.
func (c *Collector) partitionCount(name string) int {
	if topic := c.Image.Topic(name); topic != nil {
		return topic.PartitionCount()
	}
	return 0
}

// comparePriority puts groups with members first, from small to large, so that one huge group does
// not displace many others. The rest follow by their last commit, because a consumer that assigns
// its own partitions is not a member.
func comparePriority(a, b *candidate) int {
	switch {
	case a.Members > 0 && b.Members > 0:
		return cmp.Or(cmp.Compare(a.size, b.size), cmp.Compare(a.ID, b.ID))
	case a.Members != b.Members:
		return cmp.Compare(b.Members, a.Members)
	}
	return cmp.Or(cmp.Compare(b.committed, a.committed), cmp.Compare(a.ID, b.ID))
}

func selectOffsets(groups []*candidate, capacity int) {
	for _, g := range groups {
		if 0 < g.size && g.size <= capacity {
			g.selected = true
			capacity -= g.size
		}
	}
}

// copyOffsets lists every partition of a group's topics. It adds their offsets, except for a share
// group.
func (c *Collector) copyOffsets(g *candidate) {
	machine := machineOf(g.coordinator)
	if machine == nil {
		return
	}
	g.Offsets = make([]stats.GroupOffset, 0, g.size)
	if share := machine.ShareGroup(g.ID); share != nil {
		g.isShare = true
		for _, topic := range share.InitializedTopics(c.Topics()) {
			for _, p := range topic.Partitions {
				g.Offsets = append(g.Offsets,
					stats.GroupOffset{Topic: topic.Topic, Partition: kafka.Partition(p)})
			}
		}
		return
	}
	first := map[string]int{} // the index of each topic's partition 0
	for _, name := range machine.ConsumedTopics(g.ID) {
		first[name] = len(g.Offsets)
		for p := range kafka.Partition(c.partitionCount(name)) {
			g.Offsets = append(g.Offsets,
				stats.GroupOffset{Topic: name, Partition: p, Offset: kafka.NoOffset})
		}
	}
	for key, value := range machine.Offsets(g.ID) {
		if key.Partition >= 0 && int(key.Partition) < c.partitionCount(key.Topic) {
			g.Offsets[first[key.Topic]+int(key.Partition)].Offset = value.Offset
		}
	}
	g.read = true
}

// machineOf returns nil while a coordinator is loading and after it has ended.
func machineOf(c *coordinators.Coordinator) *group.Coordinator {
	machine, _ := c.Machine().(*group.Coordinator)
	return machine
}
