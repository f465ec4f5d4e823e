package coordination

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/coordinators"
	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/replica/partitions"
)

// Controller is the part of cluster.Manager that this package uses.
type Controller interface {
	SendToController(t *task.Task, caller *kafka.Caller, q kmsg.Request) (response kmsg.Response)
}

// Reader is the part of replication.Manager that this package uses.
type Reader interface {
	ReadVerified(t *task.Task, h *partitions.Hosted, offset, upTo kafka.Offset, bytesMax int,
		atLeastOne bool) (log.Range, error)
}

// Router runs the coordinators on the partitions that a shard leads, and routes requests to the
// coordinator of a key.
type Router struct {
	*shard.Context
	shards      shard.Siblings[*Router]
	partitions  *partitions.Table
	cluster     Controller
	replication Reader

	// Kinds are set by the packages that implement them, before the node starts.
	Kinds Kinds
	// coordinators is iterated only through CoordinatorsOf, in partition order.
	coordinators       map[kafka.TopicPartition]*coordinators.Coordinator
	coordinatorBatches coordinators.Batches
}

// New returns the Router of a shard.
func New(ctx *shard.Context, table *partitions.Table, cluster Controller,
	replication Reader) *Router {
	r := &Router{Context: ctx, partitions: table, cluster: cluster,
		replication: replication, coordinators: map[kafka.TopicPartition]*coordinators.Coordinator{}}
	r.shards = shard.Register(ctx, r)
	return r
}

// AddRoutes registers the handlers of this package.
func (r *Router) AddRoutes(routes session.Routes) {
	session.Route(routes, r.findCoordinator)
}
