package produce

import (
	"math/bits"

	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/replica/partitions"
	"odradek/replica/storage"
)

// enqueue adds a leg to its connection's queue, and starts it if it is the first.
func (h *Handler) enqueue(leg *produceLeg) {
	from := leg.produce.ticket.Session
	h.queues[from] = append(h.queues[from], leg)
	if first := h.queues[from][0]; first == leg {
		leg.start()
	} else if first.paused {
		leg.pauseConnection() // it has resumed if the earlier requests have timed out
	}
}

// dequeue removes a leg that has appended all of its entries, and starts the connection's next one.
func (h *Handler) dequeue(leg *produceLeg) {
	from := leg.produce.ticket.Session
	queue := h.queues[from]
	assert.That(queue[0] == leg, "the legs of a connection append in request order")
	queue[0] = nil
	if len(queue) > 1 {
		h.queues[from] = queue[1:]
		queue[1].start()
	} else {
		delete(h.queues, from)
	}
	if leg.timedOut {
		h.timedOutBytes -= leg.produce.bodyBytes
	}
	if len(h.queues) == 0 {
		assert.That(h.timedOutBytes == 0, "only queued requests count as timed out")
		h.largeWorker.codecs = nil // their buffers are large and rarely needed
	}
}

// start spawns the task of the first leg in a queue. Legs of similar size share a class.
func (leg *produceLeg) start() {
	class := task.Requests + task.Class(bits.Len(uint(leg.produce.bodyBytes)))
	leg.task = leg.handler.World.Loop.SpawnIn(class, "Produce in steps", leg.appendQueued)
}

// appendQueued appends the leg's remaining entries, and blocks for whatever they need. Anything may
// change during a wait, so each attempt repeats all checks.
func (leg *produceLeg) appendQueued(t *task.Task) {
	h := leg.handler
	for leg.isQueued() {
		e := leg.nextEntry()
		hosted := h.hostedOf(e)
		var reason waitReason
		h.quotas.Timed(leg.produce.timeQuota, func() { reason = leg.tryAppend(hosted) })
		if reason != done && !leg.mayWait() {
			leg.discardEntry(hosted)
			reason = done
		}
		switch reason {
		case done:
			if leg.isQueued() {
				t.Pace(workOf(e, hosted))
			}
		case needsCheckpoint:
			leg.awaitCheckpoint(t, hosted)
		case needsTurn:
			hosted.Dir.Logs.Pace(t)
		case needsWorker:
			h.World.Trace.Sometimes("a costly batch is validated on a worker", true)
			leg.validateOnWorker(t, &h.costlyWorker, hosted, e)
		case needsLargeWorker:
			h.World.Trace.Sometimes("a batch is looked at beside the shard", true)
			leg.validateOnWorker(t, &h.largeWorker, hosted, e)
		case needsCoordinator:
			leg.verifyTransaction(t, hosted, e)
		case needsSpace:
			h.World.Trace.Sometimes("produce waits for room in the journal", true)
			leg.congested = hosted
			awaitSpace(t, hosted, e, kafka.Never) // but see interruptIfFutile
			leg.congested = nil
		}
	}
	h.dequeue(leg)
	leg.release()
}

// awaitSpace waits until a log has space for an entry, or until the deadline. The journal serves
// its waiters in order. The caller must attempt the append before it blocks again.
func awaitSpace(t *task.Task, hosted *partitions.Hosted, e *produceEntry, deadline kafka.Instant) {
	size := len(e.records)
	if e.verdict != nil {
		size = len(e.verdict.Batch) // validation may have rebuilt the batch
	}
	// If the journal has failed, the append reports the error.
	_ = hosted.Log.AwaitReady(t, size, deadline)
}

// interruptIfFutile restarts a leg's task if it awaits space for an entry that would now be
// rejected or discarded. On a stalled disk the wait would never end, and would block the
// connection. Polling with a deadline instead would cost the leg its place among the journal's
// waiters.
func (leg *produceLeg) interruptIfFutile() {
	if leg.congested == nil {
		return
	}
	code, _ := leg.handler.checkWritable(leg.congested, leg.nextEntry().id, leg.produce.request.Acks)
	if code != kafka.None || !leg.mayWait() {
		leg.congested = nil
		leg.task.Cancel()
		leg.start()
	}
}

// WaitingAppends returns the number of appends that wait for journal space, in one log directory
// or, if d is nil, in all. Each connection has at most one.
func (h *Handler) WaitingAppends(d *storage.Dir) (count int) {
	for _, leg := range h.tracked {
		if leg.congested != nil && (d == nil || leg.congested.Dir == d) {
			count++
		}
	}
	return count
}
