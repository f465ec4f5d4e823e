package produce

import (
	"bytes"

	"odradek/core/batch"
	"odradek/core/quota"
	"odradek/core/task"
	"odradek/replica/partitions"
)

// Decompressing an ordinary batch of 1 MiB can take milliseconds, during which a shard would serve
// no other request. Such a costly batch is validated on a worker thread.
//
// The header does not bound the work: a few kilobytes can decompress to gigabytes, and
// recompression is also slow. Validation stops early on such a large batch (batch.Rules.AtOnce),
// and starts again on a second worker, where it does not delay the costly ones.

// workerWorkMin is the estimated work, in microseconds, above which a batch is validated on a
// worker. Handing it over costs a few percent of that.
const workerWorkMin = 2000

// worker validates one batch at a time, so it needs one thread and one set of codec buffers.
type worker struct {
	// name is that of the worker's task. The limits of env.World.OnWorker apply per name.
	name   string
	atOnce bool
	lock   task.Lock
	codecs *batch.Codecs
}

// isCostly reports whether an entry is compressed, and its validation would exceed work. hosted may
// be nil.
func (e *produceEntry) isCostly(hosted *partitions.Hosted, work int) bool {
	b := batch.Batch(e.records)
	if hosted == nil || len(b) < batch.HeaderSize || b.Codec() == batch.Uncompressed {
		return false
	}
	if hosted.Rules.Trusts(b) {
		return false
	}
	return b.ValidationWork() > work && len(b) <= hosted.Rules.MaxMessageBytes
}

// validateOnWorker waits for a worker, and saves its verdict in the entry.
func (leg *produceLeg) validateOnWorker(t *task.Task, w *worker, hosted *partitions.Hosted,
	e *produceEntry) {
	w.lock.Acquire(t, "other batches to be validated")
	defer w.lock.Release()
	if !leg.mayWait() {
		return
	}
	if w.codecs == nil {
		w.codecs = new(batch.Codecs)
	}
	p := leg.produce
	rules := workerRules(hosted, p.header.Version, w.codecs)
	rules.AtOnce = w.atOnce
	task.Each(t, w.name, 1, 1, func(t *task.Task, _ int) {
		e.verdict = leg.handler.validateOnWorker(t, e.records, rules, p.timeQuota)
	})
}

// workerRules returns the rules for validating a batch of any size on a worker thread.
func workerRules(hosted *partitions.Hosted, version int16, codecs *batch.Codecs) batch.Rules {
	rules := hosted.Rules
	rules.Now = hosted.ProduceTime()
	rules.ProduceVersion = version
	rules.AtOnce = false
	rules.Codecs = codecs
	return rules
}

// validateOnWorker runs batch.Validate on a worker thread, and charges its time unless limit is
// nil. It copies the batch, because the network buffer may be freed at shutdown while the thread
// still runs.
func (h *Handler) validateOnWorker(t *task.Task, records []byte, rules batch.Rules,
	limit *quota.Limit) *batch.Verdict {
	records = bytes.Clone(records)
	verdict := new(batch.Verdict)
	h.quotas.OnWorker(t, limit, func() { verdict.Validate(records, &rules) })
	return verdict
}
