package produce

import (
	"errors"
	"time"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/replica/partitions"
)

// AppendOwn appends a non-transactional batch that this broker has built, like a Produce request
// with acks=all but without ACLs and quotas. It may be called on any shard, and waits for the
// acknowledgement.
func (h *Handler) AppendOwn(t *task.Task, id kafka.TopicPartition, b batch.Batch,
	timeout time.Duration) (code kafka.ErrorCode) {
	shard := partitions.OwnerOf(id, h.World.Shards.Count())
	h.shards.On(t, shard, "append the broker's batch", func(t *task.Task, owner *Handler) {
		code = owner.appendOwn(t, id, b, t.Now().Plus(timeout))
	})
	return code
}

func (h *Handler) appendOwn(t *task.Task, id kafka.TopicPartition, b batch.Batch,
	deadline kafka.Instant) kafka.ErrorCode {
	api, _ := wire.Lookup(wire.KeyProduce)
	header := wire.RequestHeader{Version: api.Max}
	e := produceEntry{id: id, records: b}
	for t.Now() < deadline {
		hosted := h.partitions.Get(id)
		if hosted != nil {
			awaitSpace(t, hosted, &e, deadline)
		}
		var outcome wire.ProduceResponsePartition
		outcome.Error, _ = h.checkWritable(hosted, id, -1)
		if outcome.Error != kafka.None {
			return outcome.Error
		}
		next, reason := h.appendBatch(hosted, &e, &header, &outcome)
		switch {
		case outcome.Error != kafka.None:
			return outcome.Error
		case reason == done:
			return awaitReplication(t, hosted, next, deadline)
		case reason == needsLargeWorker:
			rules := workerRules(hosted, api.Max, new(batch.Codecs))
			e.verdict = h.validateOnWorker(t, b, rules, nil)
		}
		t.Yield()
	}
	return kafka.ErrRequestTimedOut
}

// awaitReplication waits until the high watermark reaches next, the offset after an appended batch,
// and returns the result of the append for acks=all.
func awaitReplication(t *task.Task, hosted *partitions.Hosted, next kafka.Offset,
	deadline kafka.Instant) kafka.ErrorCode {
	err := hosted.AwaitAcknowledged(t, next, deadline)
	switch {
	case errors.Is(err, task.ErrDeadline):
		return kafka.ErrRequestTimedOut
	case err != nil:
		return kafka.ErrNotLeaderOrFollower
	case hosted.UnderMinISR():
		return kafka.ErrNotEnoughReplicasAfterAppend
	}
	return kafka.None
}
