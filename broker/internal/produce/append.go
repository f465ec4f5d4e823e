package produce

import (
	"errors"
	"fmt"

	"odradek/core/batch"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/wire"
)

// AppendEvent is the trace event of an append, with its first and last offset.
const AppendEvent = "append"

// produce appends one entry of a Produce request and says in outcome, which is
// as AddPartition made it, what became of it. It returns the offset behind the
// batch, which the highWatermark has to reach before the entry may be
// acknowledged. It reports false when nothing was done, and in e what to wait for. With behind it
// waits for what came before it over the same connection.
func (h *partition) produce(s *Handler, e *produceEntry, version, acks int16, queued bool,
	outcome *wire.ProduceResponsePartition) (next kafka.Offset, done bool) {
	e.spaceNeeded, e.unverified = 0, false
	if h.Log.Failed() != nil {
		outcome.Error = kafka.ErrKafkaStorageError
		return 0, true
	}
	if !h.Leads() {
		outcome.Error = kafka.ErrNotLeaderOrFollower
		return 0, true
	}
	e.reachedLeader = true
	if acks == -1 && h.UnderMinISR() {
		outcome.Error = kafka.ErrNotEnoughReplicas
		return 0, true
	}
	if s.World.Disk.Full() {
		// Clients try again after it, or report it. What is left is for deletions and starts.
		outcome.Error, outcome.ErrorMessage = kafka.ErrKafkaStorageError, "the broker's disk is full"
		return 0, true
	}
	var verdict batch.Verdict
	h.validate(s, e, version, &verdict)
	if verdict.Deferred {
		e.large = true
		return 0, false
	}
	if verdict.Error != kafka.None {
		h.reject(outcome, &verdict)
		return 0, true
	}
	code := kafka.None
	if e.unverified = queued; !queued && verdict.Batch.IsTransactional() {
		code = h.checkTransaction(e, verdict.Batch, version)
	}
	switch {
	case e.unverified:
		kept := verdict
		e.verdict = &kept
		return 0, false
	case code != kafka.None:
		h.reject(outcome, &batch.Verdict{Error: code})
		return 0, true
	}
	appended, code, err := h.Append(verdict.Batch)
	if err != nil {
		if errors.Is(err, journal.ErrCongested) {
			e.spaceNeeded = len(verdict.Batch)
			return 0, false
		}
		s.DiskFailed(err)
		outcome.Error = kafka.ErrKafkaStorageError
		return 0, true
	}
	if code != kafka.None {
		h.rejectAppend(outcome, code, verdict.Batch)
		return 0, true
	}
	if verdict.Batch.IsTransactional() {
		h.ClearVerification(verdict.Batch.ProducerID())
	}
	if !appended.Duplicate {
		s.World.Trace.Event(AppendEvent, h.Topic, int64(appended.BaseOffset), int64(appended.LastOffset))
		s.partitions.CountAppended(h.Partition.Topic, verdict.Batch, appended)
		h.Log.FlushWritten()
	}
	outcome.BaseOffset, outcome.LogAppendTime = appended.BaseOffset, appended.LogAppendTime
	outcome.LogStartOffset = h.Log.FlushedStartOffset()
	return appended.LastOffset + 1, true
}

// validate says in an empty verdict whether an entry's batch is as the topic wants it, unless
// somebody has looked before.
func (h *partition) validate(s *Handler, e *produceEntry, version int16, verdict *batch.Verdict) {
	if e.verdict != nil {
		*verdict = *e.verdict
		return
	}
	h.Rules.Now, h.Rules.ProduceVersion = s.World.Clock.Wall(), version
	verdict.Validate(e.records, &h.Rules)
}

// rejectAppend is the outcome of a batch that the log itself refuses.
func (h *partition) rejectAppend(outcome *wire.ProduceResponsePartition, code kafka.ErrorCode,
	b batch.Batch) {
	rejection := batch.Verdict{Error: code}
	if code == kafka.ErrMessageTooLarge {
		rejection.Message = fmt.Sprintf("the journal takes no batch of %d bytes, whatever "+
			"max.message.bytes says", len(b))
	}
	h.reject(outcome, &rejection)
}

// acknowledged is up to where a produced batch is: with all, by the in-sync replicas, else by this
// one.
func (h *partition) acknowledged(all bool) kafka.Offset {
	if all {
		return h.HighWatermark()
	}
	return h.Log.FlushedEndOffset()
}

// reject is the outcome of a batch that the log does not take. As in Kafka it
// has the logStartOffset, except where the batch's bytes themselves are bad.
func (h *partition) reject(outcome *wire.ProduceResponsePartition, v *batch.Verdict) {
	outcome.Error, outcome.ErrorMessage = v.Error, v.Message
	for _, fault := range v.RecordErrors {
		outcome.RecordErrors = append(outcome.RecordErrors, wire.RecordError(fault))
	}
	switch v.Error {
	case kafka.ErrCorruptMessage, kafka.ErrMessageTooLarge, kafka.ErrRecordListTooLarge:
	default:
		if !v.Outright {
			outcome.LogStartOffset = h.Log.FlushedStartOffset()
		}
	}
}
