package share

import (
	"cmp"
	"iter"

	"odradek/broker/internal/gate"
	"odradek/broker/internal/persister"
	"odradek/broker/internal/quotas"
	"odradek/broker/internal/session"
	"odradek/core/base/budget"
	"odradek/core/base/opaque"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/order"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/replica/partitions"
	"odradek/replica/tiering"
)

// Persister is the part of persister.Client that this package uses.
type Persister interface {
	Read(t *task.Task, key persister.Key, epoch kafka.LeaderEpoch) (persister.State, kafka.ErrorCode)
	Write(t *task.Task, key persister.Key, u persister.Update) kafka.ErrorCode
}

// Replication is the part of replication.Manager that this package uses.
type Replication interface {
	ReadChecked(t *task.Task, h *partitions.Hosted, offset, upTo kafka.Offset, bytesMax int,
		atLeastOne bool, buffer func(length int64) []byte) (log.Range, []byte, error)
	ReportVerified(p *partitions.Hosted, from, end kafka.Offset, err error)
}

// Scrubber is the part of partitions.Scrubber that this package uses.
type Scrubber interface {
	VerifiesReads() bool
}

// Dependencies are the components that a Handler uses.
type Dependencies struct {
	Partitions  *partitions.Table
	Sessions    *session.Server
	Quotas      *quotas.Manager
	Persister   Persister
	DeadLetters *DeadLetterWriter
	Replication Replication
	Scrubber    Scrubber
	Tiering     *tiering.Manager
}

// Handler owns the share sessions and share partitions of a shard.
type Handler struct {
	*shard.Context
	Dependencies
	shards shard.Siblings[*Handler]

	registry registry
	loaded   opaque.Map[persister.Key, *partition]
	configs  configCache
	counters counters
	// These fields bound memory; see memory.go.
	sessionMemory, partitionMemory  *budget.Shares
	readGate                        *gate.Gate
	narrowEntries, confirmationsMax int
	inlineBytesMax, inlineRowsMax   int

	// scan and chunks are buffers for work that does not block. A response borrows rows.
	scan   scan
	rows   []row
	chunks []env.Chunk
}

// New returns the Handler of a shard.
func New(ctx *shard.Context, d Dependencies) *Handler {
	h := &Handler{Context: ctx, Dependencies: d,
		loaded: order.NewMap[persister.Key, *partition](compareKeys)}
	h.registry.sessions = map[sessionKey]*shareSession{}
	h.sessionMemory = ctx.Budget.OpenShares(budget.ShareState)
	h.partitionMemory = ctx.Budget.OpenShares(budget.ShareState)
	reads := ctx.World.Limit("concurrent share state reads", 1, readsMax)
	h.readGate = gate.New(ctx.World.Loop, reads, readGrace)
	h.narrowEntries = ctx.World.Limit("partitions of a narrow share session", 1, narrowEntries)
	h.confirmationsMax = ctx.World.Limit("concurrent share confirmations", 1, confirmationsMax)
	h.inlineBytesMax = ctx.World.Limit("bytes of a share request without a worker", 1, inlineBytesMax)
	h.inlineRowsMax = ctx.World.Limit("rows of a share response without a worker", 1, keptRowsMax)
	h.shards = shard.Register(ctx, h)
	return h
}

// loadedFrom yields the share partitions in key order, starting with a group. Other tasks may run
// between two partitions.
func (h *Handler) loadedFrom(t *task.Task, group string) iter.Seq2[persister.Key, *partition] {
	return func(yield func(persister.Key, *partition) bool) {
		for next, more := (persister.Key{Group: group}), true; more; {
			more = false
			for key, p := range h.loaded.From(next) {
				if !yield(key, p) {
					return
				}
				if t.Pace(1) { // the iterator is no longer valid
					next, more = key, true
					next.Partition.Partition++
					break
				}
			}
		}
	}
}

func compareKeys(a, b persister.Key) int {
	return cmp.Or(cmp.Compare(a.Group, b.Group), a.Partition.Compare(b.Partition))
}

// Receive handles a message from another shard and reports whether it was for this package.
func (h *Handler) Receive(message any) bool {
	switch m := message.(type) {
	case legWoken:
		m.leg.resume()
	case legEnded:
		m.leg.dequeue()
	default:
		return false
	}
	return true
}

// send delivers a message to a shard, immediately if it is this one.
func (h *Handler) send(to int, message any) {
	if to == h.Index() {
		h.Receive(message)
	} else {
		h.World.Shards.Send(to, message)
	}
}
