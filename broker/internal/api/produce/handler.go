package produce

import (
	"odradek/broker/internal/quotas"
	"odradek/broker/internal/session"
	"odradek/core/coordinator"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/replica/partitions"
)

// Metadata is the part of kraft.Manager that this package uses.
type Metadata interface {
	AwaitReceivedMetadata(t *task.Task)
}

// Verifier is the part of transactions.Handler that this package uses.
type Verifier interface {
	Verify(t *task.Task, id string, producer coordinator.Producer, add bool,
		verifications ...*partitions.Verification)
}

// Handler serves the Produce requests of a shard.
type Handler struct {
	*shard.Context
	shards       shard.Siblings[*Handler]
	partitions   *partitions.Table
	sessions     *session.Server
	quotas       *quotas.Manager
	cluster      Metadata
	transactions Verifier

	// idleProduces are finished requests, kept for reuse.
	idleProduces []*produce
	// queues has each connection's legs that have entries left to append, in request order. Only the
	// first leg of a queue has a task.
	queues map[*session.Session][]*produceLeg
	// tracked has the legs that are queued or await an acknowledgement, in no particular order. The
	// timer sweep checks them for timeouts.
	tracked []*produceLeg
	sweep   *task.Timer
	// timedOutBytes is the size of the requests that have timed out and are still queued.
	timedOutBytes int
	// inlineWork and workerWork are inlineWorkMax and workerWorkMin, unless a simulation lowers them.
	inlineWork, workerWork    int
	costlyWorker, largeWorker worker
	rejections                rejections
}

// Dependencies are the components that a Handler uses.
type Dependencies struct {
	Partitions   *partitions.Table
	Sessions     *session.Server
	Quotas       *quotas.Manager
	Cluster      Metadata
	Transactions Verifier
}

// New returns the Handler of a shard.
func New(ctx *shard.Context, d Dependencies) *Handler {
	h := &Handler{Context: ctx, partitions: d.Partitions, sessions: d.Sessions,
		quotas: d.Quotas, cluster: d.Cluster, transactions: d.Transactions,
		queues:       map[*session.Session][]*produceLeg{},
		costlyWorker: worker{name: "validate a costly batch", atOnce: true},
		largeWorker:  worker{name: "validate a large batch"}}
	h.inlineWork = ctx.World.Limit("work of a Produce without a task", 1, inlineWorkMax)
	h.workerWork = ctx.World.Limit("work of a batch without a worker", 1, workerWorkMin)
	h.shards = shard.Register(ctx, h)
	h.sweep = ctx.World.Loop.NewTimer(h.sweepLegs)
	return h
}

// Receive handles a message from another shard and reports whether it was for this package.
func (h *Handler) Receive(message any) bool {
	switch m := message.(type) {
	case *produceLeg:
		h.quotas.Timed(m.produce.timeQuota, func() { m.begin(h) })
	case legReport:
		m.arrive()
	default:
		return false
	}
	return true
}
