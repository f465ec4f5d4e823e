package persister

import (
	"time"

	"odradek/broker/coordinators"
	"odradek/broker/internal/coordination"
	"odradek/broker/internal/dial"
	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/base/budget"
	"odradek/core/coordinator"
	"odradek/core/coordinator/sharestate"
	"odradek/core/coordinator/sharestate/record"
	"odradek/core/kafka"
	"odradek/core/shard"
	"odradek/replica/partitions"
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
	// workers counts the tasks of runAll.
	workers int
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
	c := &Client{Context: ctx, partitions: d.Partitions, router: d.Router,
		cluster: d.Cluster, dialer: d.Dialer}
	c.shards = shard.Register(ctx, c)
	c.router.Kinds.Share = coordination.Kind{
		Topic:    kafka.ShareGroupStateTopic,
		Creation: controller.ShareStateTopicRequest,
		ValidKey: func(key string, version int16) bool {
			_, ok := record.ParseKey(key)
			return ok && version >= 6
		},
		Options: func() coordinators.Options {
			return coordinators.Options{NewMachine: c.newMachine,
				Compression: c.Node.Share.TopicCompression, WriteTimeout: c.timeout()}
		},
	}
	return c
}

// AddRoutes registers the handlers of this package.
func (c *Client) AddRoutes(routes session.Routes) {
	session.Route(routes, c.initializeState)
	session.Route(routes, c.readState)
	session.Route(routes, c.writeState)
	session.Route(routes, c.deleteState)
	session.Route(routes, c.readSummary)
}

func (c *Client) timeout() time.Duration {
	return kafka.Milliseconds(c.Node.Share.WriteTimeoutMs)
}

// newMachine creates the state machine of a share coordinator.
func (c *Client) newMachine(coord *coordinators.Coordinator) coordinator.Machine {
	if c.cleaner == nil {
		c.cleaner = startCleaner(c)
	}
	updatesMax := c.World.Limit("share state updates per snapshot", 1, updatesPerSnapshotMax)
	return sharestate.New(sharestate.Options{
		UpdatesPerSnapshot: func() int { return min(updatesMax, c.Node.Share.UpdatesPerSnapshot) },
		BatchBytesMax:      coord.Log.BatchBytesMax,
		UsedBytes:          func() int64 { return c.Budget.Used(budget.ShareState) },
		Exists: func(id kafka.TopicPartition) bool {
			return c.Image.Partition(id) != nil && c.leadsInImage(coord)
		},
	})
}

// updatesPerSnapshotMax is the maximum of share.coordinator.snapshot.update.records.per.snapshot.
const updatesPerSnapshotMax = 500

// leadsInImage reports whether the shard's image shows the same leader epoch as the coordinator's
// partition. The coordinator creates share state only while this holds. Every later leader of that
// partition therefore has a newer image than the one in which the state was created. If the state's
// topic is missing from that newer image, the topic must have been deleted.
func (c *Client) leadsInImage(coord *coordinators.Coordinator) bool {
	hosted := c.hostedOf(coord)
	return hosted != nil && hosted.Metadata() != nil && hosted.Metadata().LeaderEpoch == hosted.Epoch()
}

// hostedOf returns a coordinator's partition, or nil if the coordinator has stopped.
func (c *Client) hostedOf(coord *coordinators.Coordinator) *partitions.Hosted {
	id, _ := c.partitions.PartitionNamed(coord.Topic, coord.Partition)
	if c.router.CoordinatorAt(id) != coord {
		return nil
	}
	return c.partitions.Get(id)
}

// machineOf returns a coordinator's state, or nil if it is loading or has stopped.
func machineOf(c *coordinators.Coordinator) *sharestate.Coordinator {
	machine, _ := c.Machine().(*sharestate.Coordinator)
	return machine
}
