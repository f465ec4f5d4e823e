package fetch

import (
	"odradek/broker/fetchsession"
	"odradek/broker/internal/gate"
	"odradek/broker/internal/quotas"
	"odradek/broker/internal/session"
	"odradek/core/base/budget"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/replica/partitions"
	"odradek/replica/storage"
	"odradek/replica/tiering"
)

// Metadata is the part of kraft.Manager that this package uses.
type Metadata interface {
	AwaitReceivedMetadata(t *task.Task)
}

// Replication is the part of replication.Manager that this package uses.
type Replication interface {
	RecordSent(h *partitions.Hosted, follower kafka.BrokerID, bytes int64)
	Allowance(h *partitions.Hosted, follower kafka.BrokerID) int64
	NextAllowance(h *partitions.Hosted, follower kafka.BrokerID) kafka.Instant
	IsThrottled(h *partitions.Hosted, follower kafka.BrokerID) bool
	ScheduleISRCheck(hosted *partitions.Hosted)
	ReadChecked(t *task.Task, h *partitions.Hosted, offset, upTo kafka.Offset, bytesMax int,
		atLeastOne bool, buffer func(length int64) []byte) (log.Range, []byte, error)
	ReadVerified(t *task.Task, h *partitions.Hosted, offset, upTo kafka.Offset, bytesMax int,
		atLeastOne bool) (log.Range, error)
	ReadForRepair(t *task.Task, h *partitions.Hosted, offset, upTo kafka.Offset, bytesMax int,
		atLeastOne bool) (log.Range, error)
	ReportVerified(p *partitions.Hosted, from, end kafka.Offset, err error)
}

// Scrubber is the part of partitions.Scrubber that this package uses.
type Scrubber interface {
	VerifiesReads() bool
}

// Handler serves the Fetch and offset lookup requests of a shard.
type Handler struct {
	*shard.Context
	store       *storage.Store
	partitions  *partitions.Table
	sessions    *session.Server
	quotas      *quotas.Manager
	cluster     Metadata
	replication Replication
	scrubber    Scrubber
	tiering     *tiering.Manager

	// states has the state of each hosted partition; see partitions.StateOf.
	states []*partition

	// Followers have their own cache, so that consumers cannot take their slots.
	consumerSessions, followerSessions *fetchsession.Cache
	sessionMemory                      *budget.Shares
	sweep                              *task.Timer
	sessionIDs                         env.Random
	omissionsBeforeIdle                int
	// These fields limit and count the records that are copied into responses; see copy.go.
	copiedPerLeg int64
	copyOrder    env.Random
	copiedBytes  int64
	// bufferedPerLeg limits the records that a leg copies from write buffers; see buffered.go.
	bufferedPerLeg int
	copyPool       copyPool
	// checkedBytesMax limits the checked records that a response holds. checkedAllowance is what this
	// shard's cold reads may hold in addition to those in progress.
	checkedBytesMax, checkedAllowance int64
	// outbox holds the subscription events that this turn has queued for each shard. Besides
	// heartbeats, it has at most two events per subscription.
	outbox [][]event
	// aclVersion counts the ACL changes that currentACLVersion has seen. aclImage is the last image
	// that it checked.
	aclVersion int
	aclImage   *image.Image
	// freeFetches pools finished requests for reuse, and may take poolHeadroom more entries.
	freeFetches  []*fetch
	poolHeadroom int
	// dropSpares clears spares when they are no longer used.
	spares     spares
	dropSpares *task.Timer
	// woken has the polls to retry, and wokenCount is their total; see woken.go.
	woken                    [wokenQueues][]wokenPoll
	wokenCount, retryWorkMax int
	// These fields bound the work and memory of large fetches; see wide.go and poll_memory.go.
	wideEntries        int
	wideGate, hugeGate *gate.Gate
	pollMemory         *budget.Shares
	// directEntries counts the partitions that this turn has passed to takeDirect.
	directEntries int
}

// Dependencies are the components that a Handler uses.
type Dependencies struct {
	Store       *storage.Store
	Partitions  *partitions.Table
	Sessions    *session.Server
	Quotas      *quotas.Manager
	Cluster     Metadata
	Replication Replication
	Scrubber    Scrubber
	Tiering     *tiering.Manager
}

// New returns the Handler of a shard.
func New(ctx *shard.Context, d Dependencies) *Handler {
	h := &Handler{Context: ctx, store: d.Store, partitions: d.Partitions,
		sessions: d.Sessions, quotas: d.Quotas, tiering: d.Tiering,
		cluster: d.Cluster, replication: d.Replication, scrubber: d.Scrubber,
		sessionIDs: ctx.World.Random.Fork("fetch session ids")}
	shards := ctx.World.Shards.Count()
	h.consumerSessions = fetchsession.NewCache((ctx.Node.FetchSessionCacheSlots + shards - 1) / shards)
	h.followerSessions = fetchsession.NewCache(ctx.Node.FetchSessionCacheSlots)
	h.consumerSessions.OnRemove = h.sessionRemoved
	h.followerSessions.OnRemove = h.sessionRemoved
	h.sessionMemory = ctx.Budget.OpenShares(budget.FetchSessions)
	h.sweep = ctx.World.Loop.NewTimer(h.sweepSessions)
	h.pollMemory = ctx.Budget.OpenShares(budget.Responses)
	h.poolHeadroom = ctx.MemoryShare(pooledDivisor, pooledBytes) / entryBytes
	h.dropSpares = ctx.World.Loop.NewTimer(func() { h.spares = spares{} })
	h.retryWorkMax = ctx.World.Limit("work on woken fetches per turn", 1, retryWorkMax)
	h.wideEntries = ctx.World.Limit("partitions of a fetch without a task", 1, wideEntries)
	h.wideGate = h.newGate()
	h.hugeGate = h.newGate()
	h.omissionsBeforeIdle = ctx.World.Limit("omissions before a fetched partition is idle", 1,
		omissionsBeforeIdle)
	h.copiedPerLeg = int64(max(copiedBytesMax/shards, copiedPerLegMin))
	h.bufferedPerLeg = ctx.World.Limit("buffered bytes of a fetch leg", 1,
		ctx.MemoryShare(bufferedDivisor, max(bufferedBytesMax/shards, copiedPerLegMin)))
	h.copyPool.headroom = ctx.MemoryShare(bufferedDivisor, 2*bufferedBytesMax)
	h.copyPool.allowance = ctx.MemoryShare(allBufferedDivisor, allBufferedBytesMax)
	h.checkedBytesMax = int64(ctx.World.Limit("checked bytes of a fetch", 1,
		ctx.MemoryShare(bufferedDivisor, bufferedBytesMax)))
	h.checkedAllowance = int64(h.copyPool.allowance)
	h.copyOrder = ctx.World.Random.Fork("order of copied partitions")
	h.outbox = make([][]event, shards)
	return h
}

// AddRoutes registers the handlers of this package.
func (h *Handler) AddRoutes(routes session.Routes) {
	session.Route(routes, h.listOffsets)
	session.Route(routes, h.offsetForLeaderEpoch)
}

// event is a message to another shard. Messages between two shards arrive in order.
type event interface{ apply(h *Handler) }

// Receive handles a message from another shard and reports whether it was for this package.
func (h *Handler) Receive(message any) bool {
	switch m := message.(type) {
	case *fetchLeg:
		h.receiveLeg(m)
	case event:
		m.apply(h)
	case []event:
		for _, e := range m {
			e.apply(h)
		}
	default:
		return false
	}
	return true
}
