package produce

import (
	"math/bits"

	"odradek/broker/internal/session"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
)

// A leg normally runs to its end without a task. If it has too much work, reaches an overloaded
// shard or must wait for a checkpoint (rolls.go), it continues in a task that yields. Only the
// later legs of the same connection wait for it, which preserves request order.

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

// verifiersMax bounds the verification tasks of a shard. Only the first entry of a leg may
// exceed it, so that small transactions do not wait for wide ones.
const verifiersMax = 1024

// workOf estimates the work of appending an entry. hosted may be nil.
func workOf(e *produceEntry, hosted *partition) int {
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

// appendInline starts as many entries as the caller can afford.
func (leg *produceLeg) appendInline(h *Handler) {
	for work := 0; leg.next < len(leg.entries); {
		e := &leg.produce.entries[leg.entries[leg.next]]
		hosted := h.hostedOf(e)
		if leg.next > 0 {
			work += workOf(e, hosted)
		} else if e.isCostly(hosted, min(firstEntryWorkMax, h.workerWork)) {
			return
		}
		if hosted != nil && hosted.rollsTooFast() {
			leg.pauseConnection()
			return
		}
		awaitsLog := hosted != nil && hosted.awaitsTurn()
		if work > h.inlineWork || leg.awaitsVerifiers() || awaitsLog {
			return
		}
		leg.startNext(h, e, hosted)
	}
}

// awaitsVerifiers reports whether the leg's next entry could exceed verifiersMax.
func (leg *produceLeg) awaitsVerifiers() bool {
	isFull := leg.handler.verifiers >= verifiersMax
	return isFull && leg.next > 0 && leg.produce.request.TransactionalID != nil
}

// awaitsTurn reports whether the log may have to create its directory, in a turn that has already
// created too many.
func (p *partition) awaitsTurn() bool { return p.Dir.Logs.Busy() && p.Log.LogEndOffset() == 0 }

// pace queues the rest of a leg behind the paced legs of its connection.
func (h *Handler) pace(leg *produceLeg) {
	from := leg.produce.ticket.Session
	leg.waiting++
	h.paced[from] = append(h.paced[from], leg)
	if len(h.paced[from]) == 1 {
		h.startPaced(from)
	} else if h.paced[from][0].paused {
		leg.pauseConnection() // it has resumed if the earlier requests have timed out
	}
}

// startPaced runs the first paced leg of a connection. Legs of similar size share a class.
func (h *Handler) startPaced(from *session.Session) {
	leg := h.paced[from][0]
	class := task.Requests + task.Class(bits.Len(uint(leg.produce.bodyBytes)))
	h.World.Loop.SpawnIn(class, "Produce in steps", func(t *task.Task) {
		leg.appendPaced(t, h)
		h.paced[from][0] = nil
		h.paced[from] = h.paced[from][1:]
		if len(h.paced[from]) > 0 {
			h.startPaced(from)
		} else {
			delete(h.paced, from)
		}
		leg.entryDone()
	})
}

func (leg *produceLeg) appendPaced(t *task.Task, h *Handler) {
	p := leg.produce
	rollDeadline := t.Now().Plus(rollWaitMax)
	for work := 0; leg.next < len(leg.entries); {
		t.Pace(work)
		e := &p.entries[leg.entries[leg.next]]
		leg.validateIfCostly(t, h, e)
		if hosted := h.hostedOf(e); hosted != nil && hosted.rollsTooFast() {
			leg.pauseConnection()
			hosted.awaitRolls(t, rollDeadline)
		}
		for leg.awaitsVerifiers() {
			_ = h.verifierEnded.Wait(t, kafka.Never, "other verifications") // it has no deadline
		}
		if hosted := h.hostedOf(e); hosted != nil && hosted.awaitsTurn() {
			hosted.Dir.Logs.Pace(t)
		}
		hosted := h.hostedOf(e)
		work = workOf(e, hosted)
		h.quotas.Timed(p.timeQuota, func() { leg.startNext(h, e, hosted) })
		if len(h.delayedPartitions) > 0 {
			t.Yield() // let the queue for journal space drain, because all connections share it
		}
	}
}
