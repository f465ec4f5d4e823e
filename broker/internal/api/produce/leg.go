package produce

import (
	"time"

	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/replica"
	"odradek/replica/partitions"
)

// produceLeg is the part of a request for one shard. That shard owns the leg and its entries until
// it returns the leg.
type produceLeg struct {
	produce *produce
	entries []int
	// late holds the leg's outcomes from its timeout until it returns. Only the connection's shard
	// uses it.
	late []wire.ProduceResponsePartition
	legState
}

// legState is the part of a leg that begin resets.
type legState struct {
	handler *Handler
	// next is the number of entries that have been appended or rejected. A leg that has more entries
	// is in its connection's queue.
	next int
	// waiting counts the entries that await an acknowledgement, plus one until all are appended.
	waiting int
	// task runs the leg while it is the first of its queue.
	task task.Handle
	// congested is the partition for which the task awaits space, or nil.
	congested *partitions.Hosted
	// rollWait is the time spent waiting for checkpoints. paused is set by pauseConnection.
	rollWait time.Duration
	paused   bool
	// index is the leg's position in Handler.tracked.
	index    int
	deadline kafka.Instant
	// timedOut is set once the leg has reported its timeout.
	timedOut bool
}

// waitReason is what an entry needs before it can be appended.
type waitReason uint8

const (
	// done means that the entry was appended or rejected.
	done waitReason = iota
	// needsCheckpoint: the log rolls segments faster than they are synced; see rolls.go.
	needsCheckpoint
	// needsTurn: the log may have to create its directory, and this turn has created too many.
	needsTurn
	// needsWorker: the header shows that validation would take milliseconds; see workers.go.
	needsWorker
	// needsLargeWorker: validation has found too much data to decompress or recompress at once.
	needsLargeWorker
	// needsCoordinator: the batch starts a transaction in the partition; see transactional.go.
	needsCoordinator
	// needsSpace: the journal is full, the log lacks a file descriptor, or it is switching disks.
	needsSpace
)

// Work is estimated in the units of task.Task.Pace.
const (
	// inlineWorkMax is the work after which a leg continues in a task.
	inlineWorkMax = 2000
	entryWork     = 4
	// firstEntryWorkMax is the most work of a compressed batch that may start a leg without a
	// task. The costly requests of a pipeline thus take turns with other connections.
	firstEntryWorkMax = 1000
	// codecWork is added for a batch that is decompressed or compressed, because its size does not
	// bound the work.
	codecWork = 250
	// checksumRate is the bytes per microsecond for a batch whose records are not read.
	checksumRate = 1024
)

// begin starts a leg on the shard that owns its partitions.
func (leg *produceLeg) begin(h *Handler) {
	leg.legState = legState{handler: h, waiting: 1}
	isBehind := len(h.queues) > 0 && h.queues[leg.produce.ticket.Session] != nil
	isRemote := h != leg.produce.handler
	mustQueue := isBehind || (isRemote && h.World.Loop.Overloaded())
	if !mustQueue {
		leg.appendInline()
	}
	switch {
	case leg.isQueued():
		h.trackTimeout(leg)
		h.enqueue(leg)
	case leg.waiting > 1:
		h.trackTimeout(leg)
		leg.release()
	default:
		leg.report(legDone{leg})
	}
}

// appendInline appends entries until one must wait, or the work becomes too much for a callback.
func (leg *produceLeg) appendInline() {
	h := leg.handler
	work := 0
	for leg.next < len(leg.entries) {
		e := leg.nextEntry()
		hosted := h.hostedOf(e)
		if leg.next > 0 {
			work += workOf(e, hosted)
		} else if e.isCostly(hosted, firstEntryWorkMax) {
			return
		}
		if work > h.inlineWork {
			return
		}
		reason := leg.tryAppend(hosted)
		if reason != done {
			return
		}
	}
}

// tryAppend appends or rejects the leg's next entry, or returns why it must wait. hosted is the
// entry's partition, or nil if that is not open. It never blocks.
func (leg *produceLeg) tryAppend(hosted *partitions.Hosted) waitReason {
	h := leg.handler
	p := leg.produce
	i := leg.entries[leg.next]
	e, outcome := &p.entries[i], &p.response.Partitions[i]
	if code, message := h.checkWritable(hosted, e.id, p.request.Acks); code != kafka.None {
		leg.failEntry(code, message)
		return done
	}
	e.reachedLeader = true
	switch {
	case leg.rollsTooFast(hosted):
		leg.pauseConnection()
		return needsCheckpoint
	case hosted.Dir.Logs.Busy() && hosted.Log.LogEndOffset() == 0:
		return needsTurn
	case e.verdict == nil && e.isCostly(hosted, h.workerWork):
		return needsWorker
	}
	next, reason := h.appendBatch(hosted, e, &p.header, outcome)
	if reason != done {
		return reason
	}
	leg.advance()
	switch acks := p.request.Acks; {
	case acks == -1 && next > hosted.HighWatermark():
		leg.waiting++
		hosted.AwaitHighWatermark(next, leg, i)
	case acks == 1 && next > hosted.Log.FlushedEndOffset():
		leg.waiting++
		hosted.AwaitFlushed(next, leg, i)
	default:
		e.pending = false
	}
	return done
}

// failEntry rejects the leg's next entry.
func (leg *produceLeg) failEntry(code kafka.ErrorCode, message string) {
	outcome := &leg.produce.response.Partitions[leg.entries[leg.next]]
	outcome.Error, outcome.ErrorMessage = code, message
	leg.nextEntry().pending = false
	leg.advance()
}

// advance moves past the next entry, and releases what it has obtained while it waited.
func (leg *produceLeg) advance() {
	e := leg.nextEntry()
	e.verdict = nil // it may hold a copy of the batch
	if e.verification != nil {
		e.verification.Release()
		e.verification = nil
	}
	leg.next++
}

func (leg *produceLeg) nextEntry() *produceEntry {
	return &leg.produce.entries[leg.entries[leg.next]]
}

// isQueued reports whether the leg has entries left to append.
func (leg *produceLeg) isQueued() bool { return leg.next < len(leg.entries) }

// hostedOf returns the partition of an entry, or nil if it is not open.
func (h *Handler) hostedOf(e *produceEntry) *partitions.Hosted {
	if e.local != nil {
		return e.local
	}
	return h.partitions.Get(e.id)
}

// workOf estimates the work of appending an entry. hosted may be nil.
func workOf(e *produceEntry, hosted *partitions.Hosted) int {
	b := batch.Batch(e.records)
	if hosted == nil || len(b) < batch.HeaderSize {
		return entryWork
	}
	if hosted.Rules.Trusts(b) {
		return entryWork + len(b)/checksumRate
	}
	work := entryWork + b.ValidationWork()
	if b.Codec() != batch.Uncompressed || hosted.Rules.Compression != batch.ProducerCompression {
		work += codecWork
	}
	return work
}

var _ replica.AckWaiter = (*produceLeg)(nil)

// Acknowledged implements replica.AckWaiter. If the ISR has shrunk below min.insync.replicas, the
// batch could be lost, so the client gets a retriable error.
func (leg *produceLeg) Acknowledged(tag int) {
	e := &leg.produce.entries[tag]
	e.pending = false
	if leg.produce.request.Acks == -1 {
		hosted := e.local
		if hosted == nil || hosted.Retired {
			hosted = leg.handler.partitions.Get(e.id)
		}
		if hosted != nil && hosted.UnderMinISR() {
			leg.produce.response.Partitions[tag].Fail(kafka.ErrNotEnoughReplicasAfterAppend)
		}
	}
	leg.release()
}

// Abandoned implements replica.AckWaiter: the partition was deleted, failed or lost leadership
// before the acknowledgement. The batch may or may not survive.
func (leg *produceLeg) Abandoned(tag int) {
	leg.produce.response.Partitions[tag].Fail(kafka.ErrNotLeaderOrFollower)
	leg.produce.entries[tag].pending = false
	leg.release()
}

// release decrements waiting, and at zero returns a tracked leg to the connection's shard.
func (leg *produceLeg) release() {
	assert.That(leg.waiting > 0, "a leg counts what it waits for")
	leg.waiting--
	if leg.waiting > 0 {
		return
	}
	assert.That(!leg.isQueued(), "a leg returns after its last entry")
	leg.handler.untrackTimeout(leg)
	leg.report(legDone{leg})
}

// legReport is a message from a leg to the connection's shard. Reports arrive in order and legDone
// is the last, so the request has not been recycled yet.
type legReport interface{ arrive() }

func (leg *produceLeg) report(r legReport) {
	origin := leg.produce.handler
	if leg.handler == origin {
		r.arrive()
		return
	}
	leg.handler.World.Shards.Send(origin.Index(), r)
}

type legDone struct{ leg *produceLeg }

func (m legDone) arrive() {
	p := m.leg.produce
	if m.leg.late != nil {
		m.leg.late = nil
		p.lateLegs--
	}
	p.legReturned()
}
