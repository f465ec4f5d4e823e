package logdirs

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/partitions"
	"odradek/broker/internal/session"
	"odradek/broker/internal/shard"
	"odradek/broker/internal/storage"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/order"
	"odradek/core/task"
	"odradek/internal/base/dirstate"
	"odradek/internal/base/opaque"
)

// Cluster reaches the active controller.
type Cluster interface {
	AssignReplicasToDirs(t *task.Task, q *kmsg.AssignReplicasToDirsRequest) kafka.ErrorCode
}

// Manager has the moves and directory assignments of the partitions that a shard owns.
type Manager struct {
	*shard.Context
	shards     shard.Siblings[*Manager]
	store      *storage.Store
	partitions *partitions.Table
	cluster    Cluster
	// conditions collects the node's faults from all shards.
	conditions func(*task.Task) dirstate.Conditions

	// moves has at most one entry for each partition. A task runs them while moving is set.
	moves    opaque.Map[kafka.TopicPartition, *move]
	moving   bool
	throttle throttle
	// preferred has the requested directories of replicas that do not exist yet.
	preferred map[namedPartition]*storage.Dir
	// unreported are the replicas whose directory in the metadata may be outdated. A task reports
	// them while reporting is set.
	unreported opaque.Map[kafka.TopicPartition, struct{}]
	reporting  bool
}

// namedPartition identifies a partition by topic name.
type namedPartition struct {
	topic     string
	partition kafka.Partition
}

// New returns the Manager of a shard.
func New(ctx *shard.Context, store *storage.Store, table *partitions.Table, c Cluster,
	conditions func(*task.Task) dirstate.Conditions) *Manager {
	s := &Manager{Context: ctx, store: store, partitions: table, cluster: c, conditions: conditions,
		moves:      order.NewMap[kafka.TopicPartition, *move](kafka.TopicPartition.Compare),
		unreported: order.NewMap[kafka.TopicPartition, struct{}](kafka.TopicPartition.Compare),
		preferred:  map[namedPartition]*storage.Dir{}}
	s.shards = shard.Register(ctx, s)
	store.Prefer = func(topic string, p kafka.Partition) *storage.Dir {
		return s.preferred[namedPartition{topic, p}]
	}
	store.OnPlaced(func(id kafka.TopicPartition, _ *storage.Dir) { s.report(id) })
	store.OnDirFailed(s.watchFailure)
	return s
}

// AddRoutes registers the handlers of this package.
func (s *Manager) AddRoutes(routes session.Routes) {
	session.Route(routes, s.alterReplicaLogDirs)
	session.Route(routes, s.describeLogDirs)
}

// ImageApplied is called once the shard has opened the partitions of a new image.
func (s *Manager) ImageApplied(before *image.Image, changes []image.TopicChange) {
	if !controller.TracksDirectories(before) && controller.TracksDirectories(s.Image) {
		changes = image.Difference(image.Empty(), s.Image).Topics
	}
	for _, change := range changes {
		if change.New == nil {
			continue
		}
		for i, p := range partitions.Changed(change) {
			if slices.Contains(p.Replicas, s.Node.NodeID) {
				delete(s.preferred, namedPartition{change.New.Name, kafka.Partition(i)})
				s.report(kafka.TopicPartition{Topic: change.New.ID, Partition: kafka.Partition(i)})
			}
		}
	}
}

// lacksReplica reports whether only other brokers of the cluster have replicas of a partition.
func (s *Manager) lacksReplica(p *image.Partition) bool {
	return s.Node.Cluster != nil && p != nil && !slices.Contains(p.Replicas, s.Node.NodeID)
}

// ownersOf returns the shards that own any of the partitions.
func (s *Manager) ownersOf(ids []kafka.TopicPartition) (owners []int) {
	for _, id := range ids {
		if owner := partitions.OwnerOf(id, s.World.Shards.Count()); !slices.Contains(owners, owner) {
			owners = append(owners, owner)
		}
	}
	slices.Sort(owners)
	return owners
}
