package partitions

import (
	"encoding/binary"

	"odradek/broker/stats"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
)

// routes find the shard of a partition on the hot path: by topic name for older
// clients, by topic id for newer ones. Each shard has its own.
type routes struct {
	byName map[string]*TopicRoute
	byID   map[kafka.TopicID]*TopicRoute
}

// TopicRoute is a topic as one shard sees it.
type TopicRoute struct {
	name      string
	NameBytes []byte
	ID        kafka.TopicID
	// Internal is set for internal topics, which clients may read but not write.
	Internal bool
	// Partitions holds partition p at index p.
	Partitions []PartitionRoute
	// replaced is set when the topic was deleted or got another route.
	replaced bool
	traffic  stats.Traffic
}

// PartitionRoute identifies the shard that owns a partition. Hosted is set only on that shard.
type PartitionRoute struct {
	Shard  int
	Hosted *Hosted
}

// FindName returns a topic's route, or nil. cached holds a connection's previous result, because
// most connections keep using one topic.
func (s *Table) FindName(cached **TopicRoute, name []byte) *TopicRoute {
	if k := *cached; k != nil && !k.replaced && k.name == string(name) {
		return k
	}
	route := s.routes.byName[string(name)]
	*cached = route
	return route
}

// FindID is like FindName for a topic ID.
func (s *Table) FindID(cached **TopicRoute, id kafka.TopicID) *TopicRoute {
	if k := *cached; k != nil && !k.replaced && k.ID == id {
		return k
	}
	route := s.routes.byID[id]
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
func (s *Table) SetRoute(change image.TopicChange) {
	r := s.routes.byID[change.New.ID]
	if r == nil || len(r.Partitions) != change.New.PartitionCount() {
		s.buildRoute(change.New)
		return
	}
	for i := range Changed(change) {
		r.Partitions[i].Hosted = s.byID[kafka.TopicPartition{Topic: r.ID, Partition: kafka.Partition(i)}]
	}
}

// buildRoute replaces a topic's route, using the image and the hosted partitions.
func (s *Table) buildRoute(topic *image.Topic) {
	r := &TopicRoute{name: topic.Name, NameBytes: []byte(topic.Name), ID: topic.ID,
		Internal:   controller.IsInternal(topic.Name),
		Partitions: make([]PartitionRoute, topic.PartitionCount())}
	for i := range r.Partitions {
		id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
		r.Partitions[i] = PartitionRoute{Shard: OwnerOf(id, s.World.Shards.Count()), Hosted: s.byID[id]}
	}
	if old := s.routes.byID[topic.ID]; old != nil {
		r.traffic = old.traffic
	}
	s.routes.retire(s.routes.byName[topic.Name])
	s.routes.retire(s.routes.byID[topic.ID])
	s.routes.byName[topic.Name] = r
	s.routes.byID[topic.ID] = r
}

// retire invalidates cached references to a route, which may be nil. It clears the partitions so
// that idle connections do not keep them in memory.
func (r *routes) retire(route *TopicRoute) {
	if route != nil {
		route.replaced, route.Partitions = true, nil
	}
}

func (s *Table) dropRoute(topic *image.Topic) {
	s.routes.retire(s.routes.byID[topic.ID])
	if r := s.routes.byName[topic.Name]; r != nil && r.ID == topic.ID {
		delete(s.routes.byName, topic.Name)
	}
	delete(s.routes.byID, topic.ID)
}

// AtPartitions runs fn for each partition on the shard that owns it, with the shards running
// concurrently, and waits. index is the position in ids; fn may write shared memory only at that
// index. If the partition is not open, hosted is nil and absent is the error code.
func (s *Table) AtPartitions(t *task.Task, name string, ids []kafka.TopicPartition,
	fn func(t *task.Task, hosted *Hosted, absent kafka.ErrorCode, index int)) {
	count := s.World.Shards.Count()
	concerned := make([]bool, count)
	for _, id := range ids {
		concerned[OwnerOf(id, count)] = true
	}
	var shards []int
	for shard, ok := range concerned {
		if ok {
			shards = append(shards, shard)
		}
	}
	s.shards.OnEach(t, shards, name, func(t *task.Task, owner *Table) {
		for i, id := range ids {
			if OwnerOf(id, count) != owner.Index() {
				continue
			}
			hosted, absent := owner.byID[id], kafka.None
			if hosted == nil || hosted.Retired {
				hosted, absent = nil, owner.AbsentCode(id)
			}
			fn(t, hosted, absent, i)
		}
	})
}

// TopicNamed returns the route of a topic, or nil.
func (s *Table) TopicNamed(name string) *TopicRoute { return s.routes.byName[name] }

// TopicByID returns the route of a topic, or nil.
func (s *Table) TopicByID(id kafka.TopicID) *TopicRoute { return s.routes.byID[id] }

// Name returns the name of the topic, or "" if r is nil.
func (r *TopicRoute) Name() string {
	if r == nil {
		return ""
	}
	return r.name
}

// Owns reports whether a partition maps to this shard.
func (s *Table) Owns(id kafka.TopicPartition) bool {
	return OwnerOf(id, s.World.Shards.Count()) == s.Index()
}

// MetadataMayLag reports whether an error may be caused by metadata that this node has not applied
// yet. Either this shard does not know the partition, or it knows that the node leads it and the
// owning shard does not.
func (s *Table) MetadataMayLag(id kafka.TopicPartition, code kafka.ErrorCode) bool {
	switch {
	case s.Node.Cluster == nil: // a standalone node applies changes before it responds
		return false
	case code == kafka.ErrNotLeaderOrFollower:
		p := s.Image.Partition(id)
		return p != nil && p.Leader == s.Node.NodeID
	}
	return code == kafka.ErrUnknownTopicOrPartition || code == kafka.ErrUnknownTopicID
}

// PartitionNamed finds a partition by its topic's name.
func (s *Table) PartitionNamed(topic string, p kafka.Partition) (kafka.TopicPartition, bool) {
	route := s.TopicNamed(topic)
	if route == nil || route.Partition(p) == nil {
		return kafka.TopicPartition{}, false
	}
	return kafka.TopicPartition{Topic: route.ID, Partition: p}, true
}
