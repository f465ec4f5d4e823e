package produce

import (
	"bytes"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
)

// A few kilobytes can decompress to gigabytes, and recompressing a large batch is also slow. Such
// batches are validated on a worker thread while the shard serves other requests. Only batches for
// the same partition queue behind them, to preserve request order:
//
//	partition 1   | small, appended at once | large | small | small |   in Handler.deferred
//	partition 2   | small, appended at once | small, appended at once |
//
// A shard validates one large batch at a time, so it needs at most one extra thread and one extra
// set of codec buffers.

// deferredBytesMax limits the size of Handler.deferred. The in-flight limit of a connection is not
// enough, because timed-out requests stay queued. The value exceeds the bytes that a partition
// receives during one validation.
const deferredBytesMax = 64 << 20

// deferredEntry is an element of Handler.deferred.
type deferredEntry struct {
	delayedEntry
	hosted *partition
}

func (d *deferredEntry) bytes() int { return len(d.leg.produce.entries[d.entry].records) }

// deferProduce queues an entry behind the shard's large batches. If the queue is full, the entry
// fails with a retriable error.
func (h *Handler) deferProduce(leg *produceLeg, entry int, hosted *partition) {
	d := deferredEntry{delayedEntry{leg, entry}, hosted}
	if len(h.deferred) > 0 && h.deferredBytes+d.bytes() > deferredBytesMax {
		outcome := &leg.produce.response.Partitions[entry]
		outcome.Error = kafka.ErrRequestTimedOut
		outcome.ErrorMessage = "the queue of large batches awaiting validation is full"
		leg.produce.entries[entry].pending = false
		return
	}
	leg.waiting++
	hosted.deferred++
	h.deferredBytes += d.bytes()
	h.deferred = append(h.deferred, d)
	if len(h.deferred) == 1 {
		h.World.Loop.Spawn("produce long batches", h.appendDeferred)
	}
}

// appendDeferred appends the entries of Handler.deferred in order.
func (h *Handler) appendDeferred(t *task.Task) {
	h.World.Trace.Sometimes("a batch is looked at beside the shard", true)
	codecs := new(batch.Codecs) // the shard keeps using its own codecs concurrently
	for len(h.deferred) > 0 {
		d := h.deferred[0]
		t.Pace(workOf(&d.leg.produce.entries[d.entry], d.hosted))
		h.appendWaiting(t, &d, codecs)
		// Dequeue only after the append, so that later entries cannot overtake this one.
		d.hosted.deferred--
		h.deferredBytes -= d.bytes()
		h.deferred[0] = deferredEntry{}
		h.deferred = h.deferred[1:]
		d.leg.entryDone()
	}
	h.deferred = nil
}

// appendWaiting appends one entry, waiting for validation and journal space as needed.
func (h *Handler) appendWaiting(t *task.Task, d *deferredEntry, codecs *batch.Codecs) {
	p := d.leg.produce
	e := &p.entries[d.entry]
	for {
		if e.large && e.verdict == nil {
			e.verdict = h.validateOnWorker(t, e.records, d.hosted.workerRules(p.header.Version, codecs))
		}
		if d.hosted.Retired {
			p.response.Partitions[d.entry].Error, e.pending = h.partitions.AbsentCode(e.id), false
			return
		}
		if !d.hosted.isCongested(e) && d.leg.appendTo(d.hosted, d.entry) {
			return
		}
		if e.unverified {
			h.queueForVerification(d.leg, d.entry, d.hosted)
			return
		}
		if !e.large || e.verdict != nil {
			d.hosted.awaitSpace(t, e)
		}
	}
}

// workerRules returns the rules for validating a batch of any size on a worker thread.
func (p *partition) workerRules(version int16, codecs *batch.Codecs) batch.Rules {
	rules := p.Rules
	rules.Now, rules.ProduceVersion = p.ProduceTime(), version
	rules.AtOnce, rules.Codecs = false, codecs
	return rules
}

// validateOnWorker runs batch.Validate on a worker thread. It copies the batch, because the network
// buffer may be freed at shutdown while the worker still runs.
func (h *Handler) validateOnWorker(t *task.Task, records []byte, rules batch.Rules) *batch.Verdict {
	records = bytes.Clone(records)
	verdict := new(batch.Verdict)
	h.World.Beside(t, func() { *verdict = batch.Validate(records, &rules) })
	return verdict
}
