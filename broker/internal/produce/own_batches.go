package produce

import (
	"errors"
	"time"

	"odradek/broker/internal/partitions"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
)

// AppendOwn appends a non-transactional batch that this broker has built, like a Produce request
// with acks=all but without ACLs and quotas. It may be called on any shard, and waits for the
// acknowledgement.
func (h *Handler) AppendOwn(t *task.Task, id kafka.TopicPartition, b batch.Batch,
	timeout time.Duration) (code kafka.ErrorCode) {
	h.shards.On(t, partitions.OwnerOf(id, h.World.Shards.Count()), "append the broker's batch",
		func(t *task.Task, owner *Handler) { code = owner.appendOwn(t, id, b, t.Now().Plus(timeout)) })
	return code
}

func (h *Handler) appendOwn(t *task.Task, id kafka.TopicPartition, b batch.Batch,
	deadline kafka.Instant) kafka.ErrorCode {
	api, _ := wire.Lookup(wire.KeyProduce)
	e := produceEntry{id: id, records: b}
	for ; t.Now() < deadline; t.Yield() {
		hosted := h.get(id)
		if hosted != nil {
			// If the journal has failed, the append reports the error.
			_ = hosted.Log.AwaitReady(t, max(len(b), e.spaceNeeded), deadline)
		}
		if hosted == nil || hosted.Retired {
			return h.partitions.AbsentCode(id)
		}
		var outcome wire.ProduceResponsePartition
		next, done := hosted.produce(h, &e, &wire.RequestHeader{Version: api.Max}, -1, false, &outcome)
		switch {
		case outcome.Error != kafka.None:
			return outcome.Error
		case done:
			return hosted.awaitReplication(t, next, deadline)
		case e.large && e.verdict == nil:
			e.verdict = h.validateOnWorker(t, b, hosted.workerRules(api.Max, new(batch.Codecs)))
		}
	}
	return kafka.ErrRequestTimedOut
}

// awaitReplication waits until the high watermark reaches next, the offset after an appended batch,
// and returns the result of the append for acks=all.
func (p *partition) awaitReplication(t *task.Task, next kafka.Offset,
	deadline kafka.Instant) kafka.ErrorCode {
	switch err := p.AwaitAcknowledged(t, next, deadline); {
	case errors.Is(err, task.ErrDeadline):
		return kafka.ErrRequestTimedOut
	case err != nil:
		return kafka.ErrNotLeaderOrFollower
	case p.UnderMinISR():
		return kafka.ErrNotEnoughReplicasAfterAppend
	}
	return kafka.None
}
