package produce

import (
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Decompressing an ordinary batch of 1 MiB takes up to 6 ms, during which a shard would serve
// nobody else. The task of a paced leg therefore has a worker thread validate such a batch before
// it starts the entry. Only the connection's later batches wait for it. A batch that turns out to
// be larger still is passed on to large_batches.go.

// workerWorkMin is the estimated work, in microseconds, above which a batch is validated on a
// worker. Handing it over costs a few percent of that.
const workerWorkMin = 2000

// validator is the worker that the paced legs of a shard take turns at.
type validator struct {
	codecs batch.Codecs
	// busy is set while a task uses codecs. That task passes the turn to the first one in queue.
	busy  bool
	queue task.Signal
}

// isCostly reports whether an entry is compressed, and its validation would exceed work. hosted may
// be nil.
func (e *produceEntry) isCostly(hosted *partition, work int) bool {
	b := batch.Batch(e.records)
	if hosted == nil || len(b) < batch.HeaderSize || b.Codec() == batch.Uncompressed {
		return false
	}
	if hosted.Rules.Trusts(b) {
		return false
	}
	return b.ValidationWork() > work && len(b) <= hosted.Rules.MaxMessageBytes
}

// validateIfCostly saves the verdict of a costly entry. It blocks meanwhile.
func (leg *produceLeg) validateIfCostly(t *task.Task, h *Handler, e *produceEntry) {
	hosted, p := h.hostedOf(e), leg.produce
	if !e.isCostly(hosted, h.workerWork) || hosted.Retired || !hosted.Leads() {
		return
	}
	h.World.Trace.Sometimes("a costly batch is validated on a worker", true)
	rules := hosted.workerRules(p.header.Version, &h.validator.codecs)
	rules.AtOnce = true // other connections are waiting for the worker
	h.validator.acquire(t)
	defer h.validator.release()
	h.quotas.TimedTask(t, p.timeQuota, func() { e.verdict = h.validateOnWorker(t, e.records, rules) })
}

func (v *validator) acquire(t *task.Task) {
	if v.busy {
		_ = v.queue.Wait(t, kafka.Never, "other batches to be validated") // it has no deadline
	}
	v.busy = true
}

func (v *validator) release() {
	v.busy = v.queue.Waiting()
	v.queue.Notify()
}
