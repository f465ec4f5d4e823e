package produce

import (
	"odradek/broker/internal/partitions"
	"odradek/broker/internal/quotas"
	"odradek/broker/internal/session"
	"odradek/broker/internal/shard"
	"odradek/broker/internal/storage"
	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Metadata is the part of cluster.Manager that this package uses.
type Metadata interface {
	AwaitReceivedMetadata(t *task.Task)
}

// Verifier is the part of transactions.Handler that this package uses.
type Verifier interface {
	VerifyPartition(t *task.Task, hosted *partitions.Hosted, id string, producer coordinator.Producer,
		add bool) kafka.ErrorCode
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

	// states has the state of each hosted partition; see partitions.StateOf.
	states []*partition
	// idleProduces are finished requests, kept for reuse.
	idleProduces []*produce
	// oldestProduce and newestProduce are the ends of the list of waiting requests, which
	// produceSweep checks for timeouts.
	oldestProduce, newestProduce *produce
	produceSweep                 *task.Timer
	// remoteLegs are the legs of other shards' requests that wait here.
	remoteLegs []*produceLeg
	// delayed are the appends that wait for journal space, in order, by log directory.
	delayed           [][]delayedEntry
	delayedPartitions map[kafka.TopicPartition]delayedPartition
	// deferred are the large batches and the batches queued after them, in order.
	deferred      []deferredEntry
	deferredBytes int
	// verifyingBytes is the size of the batches that wait for transaction coordinators.
	verifyingBytes int
	// verifiers counts the tasks that append those batches.
	verifiers     int
	verifierEnded task.Signal
	// paced has each connection's legs that continue in a task, in order; see paced.go.
	paced      map[*session.Session][]*produceLeg
	inlineWork int
	// validator checks the batches whose work exceeds workerWork; see costly_batches.go.
	validator  validator
	workerWork int
	rejections rejections
}

// Dependencies are the components that a Handler uses.
type Dependencies struct {
	Store        *storage.Store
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
		delayed:           make([][]delayedEntry, len(d.Store.All)),
		delayedPartitions: map[kafka.TopicPartition]delayedPartition{}}
	h.paced = map[*session.Session][]*produceLeg{}
	h.inlineWork = ctx.World.Limit("work of a Produce without a task", 1, inlineWorkMax)
	h.workerWork = ctx.World.Limit("work of a batch without a worker", 1, workerWorkMin)
	h.shards = shard.Register(ctx, h)
	h.produceSweep = ctx.World.Loop.NewTimer(h.sweepProduces)
	return h
}

// Receive handles a message from another shard and reports whether it was for this package.
func (h *Handler) Receive(message any) bool {
	switch m := message.(type) {
	case *produceLeg:
		h.quotas.Timed(m.produce.timeQuota, func() { m.begin(h) })
	case produceLegDone:
		m.arrive()
	case legAwaitsRolls:
		m.arrive()
	case legTimedOut:
		m.arrive()
	default:
		return false
	}
	return true
}
