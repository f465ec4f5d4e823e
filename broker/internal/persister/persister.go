package persister

import (
	"time"

	"odradek/broker/coordinators"
	"odradek/broker/internal/coordination"
	"odradek/broker/internal/dial"
	"odradek/broker/internal/partitions"
	"odradek/broker/internal/session"
	"odradek/broker/internal/shard"
	"odradek/controller"
	"odradek/core/coordinator"
	"odradek/core/coordinator/sharestate"
	"odradek/core/coordinator/sharestate/record"
	"odradek/core/kafka"
)

// Client reads and writes share state for one shard, and runs the shard's share coordinators.
//
// Its operations retry coordinator and network errors for share.coordinator.write.timeout.ms. They
// then return COORDINATOR_NOT_AVAILABLE, which means that the operation may still take effect.
type Client struct {
	*shard.Context
	shards     shard.Siblings[*Client]
	partitions *partitions.Table
	router     *coordination.Router
	cluster    coordination.Controller

	// remote is nil until an operation goes to another broker.
	remote dial.Channel[operation, outcome]
	dialer dial.Brokers
	// createAfter is the earliest time for the next attempt to create the state topic.
	createAfter kafka.Instant
	// cleaner is nil until a share coordinator starts on this shard.
	cleaner *cleaner
	metrics metrics
}

// Dependencies are the components that a Client uses.
type Dependencies struct {
	Partitions *partitions.Table
	Router     *coordination.Router
	Dialer     dial.Brokers
	Cluster    coordination.Controller
}

// New returns the Client of a shard.
func New(ctx *shard.Context, d Dependencies) *Client {
	s := &Client{Context: ctx, partitions: d.Partitions, router: d.Router,
		cluster: d.Cluster, dialer: d.Dialer}
	s.shards = shard.Register(ctx, s)
	s.router.Kinds.Share = coordination.Kind{
		Topic:    kafka.ShareGroupStateTopic,
		Creation: controller.ShareStateTopicRequest,
		ValidKey: func(key string, version int16) bool {
			_, ok := record.ParseKey(key)
			return ok && version >= 6
		},
		Options: func() coordinators.Options {
			return coordinators.Options{NewMachine: s.newMachine,
				Compression: s.Node.Share.TopicCompression, WriteTimeout: s.timeout()}
		},
	}
	return s
}

// AddRoutes registers the handlers of this package.
func (s *Client) AddRoutes(routes session.Routes) {
	session.Route(routes, s.initializeState)
	session.Route(routes, s.readState)
	session.Route(routes, s.writeState)
	session.Route(routes, s.deleteState)
	session.Route(routes, s.readSummary)
}

func (s *Client) timeout() time.Duration {
	return kafka.Milliseconds(s.Node.Share.WriteTimeoutMs)
}

// newMachine creates the state machine of a share coordinator.
func (s *Client) newMachine(c *coordinators.Coordinator) coordinator.Machine {
	if s.cleaner == nil {
		s.cleaner = startCleaner(s)
	}
	updatesMax := s.World.Limit("share state updates per snapshot", 1, updatesPerSnapshotMax)
	return sharestate.New(sharestate.Options{
		UpdatesPerSnapshot: func() int { return min(updatesMax, s.Node.Share.UpdatesPerSnapshot) },
		BatchBytesMax:      c.Log.BatchBytesMax,
		Exists: func(id kafka.TopicPartition) bool {
			return s.Image.Partition(id) != nil && s.leadsInImage(c)
		},
	})
}

// updatesPerSnapshotMax is the maximum of share.coordinator.snapshot.update.records.per.snapshot.
const updatesPerSnapshotMax = 500

// leadsInImage reports whether the shard's image has the coordinator's leader epoch. State is
// created only then. Every later leader thus has newer metadata than its creator, and can treat an
// unknown topic as deleted.
func (s *Client) leadsInImage(c *coordinators.Coordinator) bool {
	hosted := s.hostedOf(c)
	return hosted != nil && hosted.Metadata() != nil && hosted.Metadata().LeaderEpoch == hosted.Epoch()
}

// hostedOf returns a coordinator's partition, or nil if the coordinator has stopped.
func (s *Client) hostedOf(c *coordinators.Coordinator) *partitions.Hosted {
	id, _ := s.partitions.PartitionNamed(c.Topic, c.Partition)
	if s.router.CoordinatorAt(id) != c {
		return nil
	}
	return s.partitions.Get(id)
}

// machineOf returns a coordinator's state, or nil if it is loading or has stopped.
func machineOf(c *coordinators.Coordinator) *sharestate.Coordinator {
	machine, _ := c.Machine().(*sharestate.Coordinator)
	return machine
}
