package share

import (
	"time"

	"odradek/broker/internal/persister"
	"odradek/core/base/budget"
	"odradek/core/kafka"
	"odradek/core/sharepartition"
	"odradek/core/task"
	"odradek/replica"
	"odradek/replica/partitions"
)

const (
	// idleSeconds is how long an unused share partition stays in memory.
	idleSeconds = 60
	// partitionsMax bounds the share partitions of a shard. Each takes about 1 kB when idle.
	partitionsMax = 100_000
)

// partition is a share partition that this shard leads.
type partition struct {
	handler *Handler
	key     persister.Key
	hosted  *partitions.Hosted
	config  *groupConfig
	charge  budget.Charge
	// state is nil until it is loaded.
	state *sharepartition.Partition
	store

	watch replica.Watch
	queue []waiter
	// stalled is set if the log had no batch for the next record to deliver. Queued fetches are not
	// woken while it is set.
	stalled bool
	// timer fires at timerAt, which is no later than the next lock expiry, redelivery or eviction.
	timer         *task.Timer
	timerAt, used kafka.Instant
	// verifyAt is the earliest time at which a redelivery verifies its records again.
	verifyAt  kafka.Instant
	archiving bool
	// skipped counts the records that were deleted from the log before they were finished. The stored
	// state does not distinguish them from finished ones, so a partition that has any stays loaded.
	skipped int64

	// code is the error that closed the partition, or None while it is open. If wasReset is set,
	// fetches reload the partition instead of returning that error.
	code     kafka.ErrorCode
	wasReset bool
}

// leading returns a partition if this shard leads it.
func (h *Handler) leading(id kafka.TopicPartition) (*partitions.Hosted, kafka.ErrorCode) {
	switch hosted := h.Partitions.Get(id); {
	case hosted == nil || hosted.Retired:
		return nil, h.Partitions.AbsentCode(id)
	case hosted.Log.Failed() != nil:
		return nil, kafka.ErrKafkaStorageError
	case !hosted.Leads():
		return nil, kafka.ErrNotLeaderOrFollower
	default:
		return hosted, kafka.None
	}
}

// open returns a share partition, which is loaded by its first state read.
func (h *Handler) open(key persister.Key, clientID string) (*partition, kafka.ErrorCode) {
	if p, ok := h.loaded.Get(key); ok && !p.isClosed() {
		return p, kafka.None
	}
	hosted, code := h.leading(key.Partition)
	if code != kafka.None {
		return nil, code
	}
	if h.loaded.Len() >= partitionsMax {
		h.World.Log.Warn("share partition limit reached", "limit", partitionsMax,
			"group", key.Group, "remedy", "add brokers, or use fewer share groups or partitions")
		return nil, kafka.ErrKafkaStorageError // an error that clients retry
	}
	if !h.partitionMemory.Admits(clientID, partitionBytes) {
		return nil, kafka.ErrKafkaStorageError
	}
	p := &partition{handler: h, key: key, hosted: hosted, timerAt: kafka.Never}
	p.charge.Owner = clientID
	p.chargeRanges(0)
	p.leaderEpoch, p.watch.Owner = hosted.Epoch(), p
	p.timer = h.World.Loop.NewTimer(p.onTimer)
	hosted.Watch(&p.watch)
	h.loaded.Put(key, p)
	return p, kafka.None
}

// Moved implements replica.Watcher.
func (p *partition) Moved(*replica.Watch) {
	if !p.isClosed() {
		p.stalled = false
		p.wakeNext()
	}
}

// isClosed reports whether the partition is closed, and closes it if its replica no longer serves.
func (p *partition) isClosed() bool {
	if p.hosted.Retired || !p.hosted.Leads() {
		p.close(kafka.ErrNotLeaderOrFollower)
	} else if p.hosted.Log.Failed() != nil {
		p.close(kafka.ErrKafkaStorageError)
	} else if p.hosted.Epoch() > p.leaderEpoch+1 {
		p.reset() // another broker may have led in between and changed the state
	}
	return p.code != kafka.None
}

// close discards the locks and the unstored changes, and fails the waiting requests with code. The
// partition's tasks end when they next resume.
func (p *partition) close(code kafka.ErrorCode) {
	if p.code != kafka.None {
		return
	}
	p.trace("share partition closed", int64(code))
	p.code, p.state = code, nil
	p.handler.loaded.Delete(p.key)
	p.handler.partitionMemory.Set(&p.charge, 0)
	p.watch.Unwatch()
	p.timer.Stop()
	for _, w := range p.queue {
		w.leg.wake(p.handler)
	}
	p.queue = nil
	p.reads.abandon()
	p.writes.abandon()
}

// refresh applies changes of the group's settings and of the log start offset. The caller must call
// settle afterwards.
func (p *partition) refresh() {
	p.config = p.handler.configOf(p.key.Group)
	p.state.Config = &p.config.delivery
	start := p.hosted.Log.FlushedStartOffset()
	if count := p.state.AvailableBelow(start); count > 0 {
		p.skipped += count
		p.handler.counters.skipped += count
		p.handler.World.Log.Warn("records were deleted before a share group finished them",
			p.logAttrs("records", count, "remedy", "raise the topic's retention, or add consumers")...)
	}
	p.state.SetLogStart(start)
}

// settle starts the work that a state change requires: it stores the state, sets the timer and
// wakes a waiting fetch.
func (p *partition) settle() {
	p.chargeRanges(p.state.Counts().Ranges)
	if p.state.Dirty() {
		p.startStoring()
	}
	if p.state.Deadline() < p.timerAt {
		p.timerAt = p.state.Deadline()
		p.timer.Set(p.timerAt)
	}
	p.wakeNext()
}

// onTimer expires locks and backoffs, and evicts the partition if it is idle.
func (p *partition) onTimer() {
	if p.isClosed() {
		return
	}
	h, now := p.handler, p.handler.World.Loop.Now()
	idle := time.Duration(h.World.Limit("idle seconds of a share partition", 2, idleSeconds)) *
		time.Second
	if now.Since(p.used) >= idle && len(p.queue) == 0 && p.state.Idle() {
		if p.skipped == 0 {
			p.reset()
			return
		}
		p.requestRead(p.reads.done + 1) // the read closes the partition if the group was deleted
	}
	p.refresh()
	expired := p.state.Expire(now)
	if h.World.Trace.Sometimes("record locks expire", expired > 0); expired > 0 {
		h.counters.expired += expired
		p.trace("share locks expired", expired)
	}
	p.timerAt, p.stalled = now.Plus(idle), false
	p.timer.Set(p.timerAt)
	p.settle()
}

// fetchLimit returns the end of the records that the group may receive.
func (p *partition) fetchLimit() kafka.Offset { return p.hosted.FetchLimit(p.config.ReadCommitted) }

func (p *partition) trace(kind string, value int64) {
	p.handler.World.Trace.Event(kind, p.key.Group, int64(p.key.Partition.Partition), value)
}

func (p *partition) logAttrs(more ...any) []any {
	return append(p.hosted.LogAttrs("group", p.key.Group), more...)
}
