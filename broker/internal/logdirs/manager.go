package logdirs

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/controller/healer"
	"odradek/core/base/opaque"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/order"
	"odradek/core/protocol/dirstate"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/replica/partitions"
	"odradek/replica/storage"
)

// Cluster sends requests to the active controller.
type Cluster interface {
	AssignReplicasToDirs(t *task.Task, q *kmsg.AssignReplicasToDirsRequest) kafka.ErrorCode
	ReportUsage(t *task.Task, report *healer.UsageReport)
}

// Manager tracks the moves and directory assignments of the partitions that a shard owns.
type Manager struct {
	*shard.Context
	shards     shard.Siblings[*Manager]
	store      *storage.Store
	partitions *partitions.Table
	cluster    Cluster
	// conditions collects the node's faults from all shards.
	conditions func(*task.Task) dirstate.Conditions
	// Tiers returns the sizes of a tiered partition that the broker leads, or nil. It must be set.
	Tiers func(*partitions.Hosted) *dirstate.Tiers

	// moves has at most one entry for each partition. moving is set while moveLoop runs.
	moves  opaque.Map[kafka.TopicPartition, *move]
	moving bool
	// throttle applies to all moves, and healingThrottle also to those of the healer.
	throttle, healingThrottle throttle
	// manual has the replicas that an operator has moved, until the healer has pinned them.
	manual opaque.Map[kafka.TopicPartition, struct{}]
	// preferred has the requested directories of replicas that do not exist yet.
	preferred map[namedPartition]*storage.Dir
	// unreported holds the replicas whose directory in the metadata may be outdated. reporting is set
	// while reportLoop runs.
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
	m := &Manager{Context: ctx, store: store, partitions: table, cluster: c, conditions: conditions,
		moves:      order.NewMap[kafka.TopicPartition, *move](kafka.TopicPartition.Compare),
		unreported: order.NewMap[kafka.TopicPartition, struct{}](kafka.TopicPartition.Compare),
		manual:     order.NewMap[kafka.TopicPartition, struct{}](kafka.TopicPartition.Compare),
		preferred:  map[namedPartition]*storage.Dir{}}
	m.shards = shard.Register(ctx, m)
	store.Prefer = func(topic string, p kafka.Partition) *storage.Dir {
		return m.preferred[namedPartition{topic, p}]
	}
	store.OnPlaced(func(id kafka.TopicPartition, _ *storage.Dir) { m.report(id) })
	store.OnDirFailed(m.watchFailure)
	return m
}

// AddRoutes registers the handlers of this package.
func (m *Manager) AddRoutes(routes session.Routes) {
	session.Route(routes, m.alterReplicaLogDirs)
	session.Route(routes, m.describeLogDirs)
}

// ImageApplied is called once the shard has opened the partitions of a new image.
func (m *Manager) ImageApplied(before *image.Image, changes []image.TopicChange) {
	if !controller.TracksDirectories(before) && controller.TracksDirectories(m.Image) {
		changes = image.Difference(image.Empty(), m.Image).Topics
	}
	for _, change := range changes {
		if change.New == nil {
			continue
		}
		for i, p := range partitions.Changed(change) {
			if slices.Contains(p.Replicas, m.Node.NodeID) {
				delete(m.preferred, namedPartition{change.New.Name, kafka.Partition(i)})
				m.report(kafka.TopicPartition{Topic: change.New.ID, Partition: kafka.Partition(i)})
			}
		}
	}
}

// lacksReplica reports whether only other brokers of the cluster have replicas of a partition.
func (m *Manager) lacksReplica(p *image.Partition) bool {
	return m.Node.Cluster != nil && p != nil && !slices.Contains(p.Replicas, m.Node.NodeID)
}

// ownersOf returns the shards that own any of the partitions.
func (m *Manager) ownersOf(ids []kafka.TopicPartition) (owners []int) {
	for _, id := range ids {
		if owner := partitions.OwnerOf(id, m.World.Shards.Count()); !slices.Contains(owners, owner) {
			owners = append(owners, owner)
		}
	}
	slices.Sort(owners)
	return owners
}
