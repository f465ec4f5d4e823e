package partitions

import (
	"encoding/binary"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/stats"
	"odradek/core/task"
)

// routes map a partition to its shard on the hot path: by topic name for older clients, and by
// topic ID for newer ones. Each shard has its own copy.
type routes struct {
	byName map[string]*TopicRoute
	byID   map[kafka.TopicID]*TopicRoute
}

// TopicRoute is a shard's routing entry for a topic.
type TopicRoute struct {
	name      string
	NameBytes []byte
	ID        kafka.TopicID
	// Internal is set for internal topics, which clients may read but not write.
	Internal bool
	// Partitions holds partition p at index p.
	Partitions []PartitionRoute
	// replaced is set once the topic is deleted or its route is rebuilt.
	replaced bool
	traffic  stats.Traffic
}

// PartitionRoute identifies the shard that owns a partition. Hosted is set only on that shard.
type PartitionRoute struct {
	Shard  int
	Hosted *Hosted
}

// Find returns the route of a topic in a Produce or Fetch request, or an error code. From version
// 13, both identify a topic by its ID instead of its name. cached holds a connection's previous
// result, because most connections keep using one topic.
func (tbl *Table) Find(cached **TopicRoute, version int16, name []byte,
	id kafka.TopicID) (*TopicRoute, kafka.ErrorCode) {
	if version >= 13 {
		if route := tbl.FindID(cached, id); route != nil {
			return route, kafka.None
		}
		return nil, kafka.ErrUnknownTopicID
	}
	if route := tbl.findName(cached, name); route != nil {
		return route, kafka.None
	}
	return nil, kafka.ErrUnknownTopicOrPartition
}

func (tbl *Table) findName(cached **TopicRoute, name []byte) *TopicRoute {
	if k := *cached; k != nil && !k.replaced && k.name == string(name) {
		return k
	}
	route := tbl.routes.byName[string(name)]
	*cached = route
	return route
}

// FindID returns a topic's route, or nil. cached is as for Find.
func (tbl *Table) FindID(cached **TopicRoute, id kafka.TopicID) *TopicRoute {
	if k := *cached; k != nil && !k.replaced && k.ID == id {
		return k
	}
	route := tbl.routes.byID[id]
	*cached = route
	return route
}

// Partition returns the route of a partition, or nil if it does not exist.
func (r *TopicRoute) Partition(p kafka.Partition) *PartitionRoute {
	if p < 0 || int(p) >= len(r.Partitions) {
		return nil
	}
	return &r.Partitions[p]
}

// OwnerOf returns the shard that owns a partition. A topic's partitions are assigned round-robin,
// starting at a shard derived from the topic ID.
func OwnerOf(id kafka.TopicPartition, shards int) int {
	begin := binary.BigEndian.Uint32(id.Topic[12:])
	return int((uint64(begin) + uint64(id.Partition)) % uint64(shards))
}

// SetRoute updates the routes of a topic's changed partitions.
func (tbl *Table) SetRoute(change image.TopicChange) {
	r := tbl.routes.byID[change.New.ID]
	if r == nil || len(r.Partitions) != change.New.PartitionCount() {
		tbl.buildRoute(change.New)
		return
	}
	for i := range Changed(change) {
		r.Partitions[i].Hosted =
			tbl.byID[kafka.TopicPartition{Topic: r.ID, Partition: kafka.Partition(i)}]
	}
}

// buildRoute replaces a topic's route, using the image and the hosted partitions.
func (tbl *Table) buildRoute(topic *image.Topic) {
	r := &TopicRoute{name: topic.Name, NameBytes: []byte(topic.Name), ID: topic.ID,
		Internal:   controller.IsInternal(topic.Name),
		Partitions: make([]PartitionRoute, topic.PartitionCount())}
	for i := range r.Partitions {
		id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
		r.Partitions[i] = PartitionRoute{Shard: OwnerOf(id, tbl.World.Shards.Count()),
			Hosted: tbl.byID[id]}
	}
	if old := tbl.routes.byID[topic.ID]; old != nil {
		r.traffic = old.traffic
	}
	tbl.routes.retire(tbl.routes.byName[topic.Name])
	tbl.routes.retire(tbl.routes.byID[topic.ID])
	tbl.routes.byName[topic.Name] = r
	tbl.routes.byID[topic.ID] = r
}

// retire invalidates cached references to a route, which may be nil. It clears the partitions so
// that idle connections do not keep them in memory.
func (r *routes) retire(route *TopicRoute) {
	if route != nil {
		route.replaced, route.Partitions = true, nil
	}
}

func (tbl *Table) dropRoute(topic *image.Topic) {
	tbl.routes.retire(tbl.routes.byID[topic.ID])
	if r := tbl.routes.byName[topic.Name]; r != nil && r.ID == topic.ID {
		delete(tbl.routes.byName, topic.Name)
	}
	delete(tbl.routes.byID, topic.ID)
}

// AtPartitions runs fn for each partition on the shard that owns it, with the shards running
// concurrently, and waits. index is the position in ids; fn may write shared memory only at that
// index. If the partition is not open, hosted is nil and absent is the error code.
func (tbl *Table) AtPartitions(t *task.Task, name string, ids []kafka.TopicPartition,
	fn func(t *task.Task, hosted *Hosted, absent kafka.ErrorCode, index int)) {
	count := tbl.World.Shards.Count()
	involved := make([]bool, count)
	for _, id := range ids {
		involved[OwnerOf(id, count)] = true
	}
	var shards []int
	for shard, ok := range involved {
		if ok {
			shards = append(shards, shard)
		}
	}
	tbl.shards.OnEach(t, shards, name, func(t *task.Task, owner *Table) {
		for i, id := range ids {
			if OwnerOf(id, count) != owner.Index() {
				continue
			}
			t.Pace(1)
			hosted, absent := owner.byID[id], kafka.None
			if hosted == nil || hosted.Retired {
				hosted, absent = nil, owner.AbsentCode(id)
			}
			fn(t, hosted, absent, i)
		}
	})
}

// TopicNamed returns the route of a topic, or nil.
func (tbl *Table) TopicNamed(name string) *TopicRoute { return tbl.routes.byName[name] }

// TopicByID returns the route of a topic, or nil.
func (tbl *Table) TopicByID(id kafka.TopicID) *TopicRoute { return tbl.routes.byID[id] }

// Name returns the name of the topic, or "" if r is nil.
func (r *TopicRoute) Name() string {
	if r == nil {
		return ""
	}
	return r.name
}

// Owns reports whether a partition maps to this shard.
func (tbl *Table) Owns(id kafka.TopicPartition) bool {
	return OwnerOf(id, tbl.World.Shards.Count()) == tbl.Index()
}

// MetadataMayLag reports whether an error may be caused by metadata that this node has not applied
// yet. Either this shard does not know the partition, or its image names this node as the leader
// but the owning shard has not applied that change.
func (tbl *Table) MetadataMayLag(id kafka.TopicPartition, code kafka.ErrorCode) bool {
	switch {
	case tbl.Node.Cluster == nil: // a standalone node applies changes before it responds
		return false
	case code == kafka.ErrNotLeaderOrFollower:
		p := tbl.Image.Partition(id)
		return p != nil && p.Leader == tbl.Node.NodeID
	}
	return code == kafka.ErrUnknownTopicOrPartition || code == kafka.ErrUnknownTopicID
}

// PartitionNamed finds a partition by its topic's name.
func (tbl *Table) PartitionNamed(topic string, p kafka.Partition) (kafka.TopicPartition, bool) {
	route := tbl.TopicNamed(topic)
	if route == nil || route.Partition(p) == nil {
		return kafka.TopicPartition{}, false
	}
	return kafka.TopicPartition{Topic: route.ID, Partition: p}, true
}
