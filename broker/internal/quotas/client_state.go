package quotas

import (
	"cmp"
	"time"

	"odradek/core/base/budget"
	"odradek/core/kafka"
	"odradek/core/shard"
	"odradek/core/stats"
)

const (
	// By default, client state may use defaultEighths/8 of the node's memory, but at least
	// defaultBytesMin per shard.
	defaultEighths  = 3
	defaultBytesMin = 16 << 20
	// The rejections of one kind are logged once per logInterval, and the last one stays in the
	// node's health for fullDuration.
	logInterval  = 10 * time.Second
	fullDuration = time.Minute
)

// StateLimiter sizes Context.Budget, and reports its use and its rejections in the log, the
// metrics and the node's health. The components that hold the state count it themselves; see
// core/base/budget.
type StateLimiter struct {
	ctx *shard.Context
	// memoryBytes is the node's memory, or 0 if that is unknown.
	memoryBytes int64
	nextLog     [budget.Kinds]kafka.Instant
	fullUntil   kafka.Instant
}

// NewStateLimiter limits the budget of a shard. machineBytes applies if the node has no memory
// limit.
func NewStateLimiter(ctx *shard.Context, machineBytes int64) *StateLimiter {
	l := &StateLimiter{ctx: ctx, memoryBytes: cmp.Or(ctx.MemoryBytes, machineBytes)}
	ctx.Budget.OnReject = l.onReject
	l.Configure()
	return l
}

// Configure applies client.state.max.bytes. Its default shrinks if the metadata is large.
func (l *StateLimiter) Configure() { l.ctx.Budget.LimitBytes = l.shardLimit() }

func (l *StateLimiter) shardLimit() int64 {
	shards := int64(l.ctx.World.Shards.Count())
	if configured := l.ctx.Node.ClientStateMaxBytes; configured > 0 {
		return max(configured/shards, 1)
	}
	if l.memoryBytes == 0 {
		return 0
	}
	eighth := l.memoryBytes / 8
	metadata := shard.FootprintOf(l.ctx.Image, l.ctx.Node.NodeID).Total()
	left := max(eighth*shard.StateEighths-metadata, eighth)
	return max(min(eighth*defaultEighths, left)/shards, defaultBytesMin)
}

// IsFull reports whether the shard has recently rejected state that a client needs.
func (l *StateLimiter) IsFull() bool { return l.ctx.World.Loop.Now() < l.fullUntil }

// AddMetrics adds the shard's part of the metrics.
func (l *StateLimiter) AddMetrics(into *stats.Snapshot) {
	b := &l.ctx.Budget
	into.Add(b.LimitBytes, "odradek_client_state_limit_bytes")
	into.Add(stats.One(l.IsFull()), "odradek_client_state_full_shards")
	for kind := range budget.Kinds {
		into.Add(b.Used(kind), "odradek_client_state_bytes", "kind", kind.String())
		into.Add(b.Rejections(kind), "odradek_client_state_rejections_total", "kind", kind.String())
	}
}

func (l *StateLimiter) onReject(kind budget.Kind, owner string) {
	now := l.ctx.World.Loop.Now()
	message := "a cache has reached its share of the memory for client state"
	if !kind.IsCache() {
		message = "rejecting new client state for lack of memory"
		l.fullUntil = now.Plus(fullDuration)
	}
	if now < l.nextLog[kind] {
		return
	}
	l.nextLog[kind] = now.Plus(logInterval)
	b := &l.ctx.Budget
	l.ctx.World.Log.Warn(message, "kind", kind.String(), "owner", owner, "shard", l.ctx.Index(),
		"used_bytes", b.Used(kind), "shard_limit_bytes", b.LimitBytes, "remedy", rejectionRemedy(kind))
}

func rejectionRemedy(kind budget.Kind) string {
	const raise = "raise client.state.max.bytes if the node has memory to spare"
	switch kind {
	case budget.Producers:
		return "reuse producers, lower producer.id.expiration.ms, or " + raise
	case budget.Groups, budget.ShareState:
		return "reuse group IDs, delete abandoned groups, or " + raise
	case budget.Segments:
		return "raise segment.ms, segment.bytes or segment.index.bytes, lower the retention, or " + raise
	case budget.Transactions:
		return "reuse transactional IDs, lower transactional.id.expiration.ms, or " + raise
	}
	return raise
}
