package produce

import (
	"errors"
	"fmt"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/wire"
)

// AppendEvent is the trace event of an append, with its first and last offset.
const AppendEvent = "append"

// produce appends one entry and fills in outcome, which must be as AddPartition returned it. next
// is the offset after the batch, which the acknowledgement waits for. If done is false, nothing was
// appended and e records what to wait for. queued means that earlier batches of the connection are
// waiting for verification.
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
	if h.rejectImpaired(outcome) {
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
		e.keep(verdict)
		return 0, false
	case code != kafka.None:
		h.reject(outcome, &batch.Verdict{Error: code})
		return 0, true
	}
	appended, code, err := h.Append(verdict.Batch)
	if err != nil {
		if errors.Is(err, journal.ErrCongested) {
			e.spaceNeeded = len(verdict.Batch)
			e.keep(verdict)
			return 0, false
		}
		h.Dir.Fail(err)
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

// validate checks an entry's batch against the topic's rules, or reuses an earlier result. verdict
// must be empty.
func (h *partition) validate(s *Handler, e *produceEntry, version int16, verdict *batch.Verdict) {
	if e.verdict != nil {
		*verdict = *e.verdict
		return
	}
	h.Rules.Now, h.Rules.ProduceVersion = s.World.Clock.Wall(), version
	verdict.Validate(e.records, &h.Rules)
}

// keep saves the verdict of an entry that must wait. Validation stamps a batch with LogAppendTime
// in place, so a second one would reject it.
func (e *produceEntry) keep(verdict batch.Verdict) { e.verdict = &verdict }

// rejectImpaired sets a retriable error if the disk is full, or if waiting for it would hold up the
// connection's other partitions. It reports whether it did.
func (h *partition) rejectImpaired(outcome *wire.ProduceResponsePartition) bool {
	switch {
	case h.Dir.Disk.Full():
		h.rejectFull(outcome)
	case h.IsUnresponsive():
		outcome.Error, outcome.ErrorMessage = kafka.ErrKafkaStorageError, "the broker's disk is stalled"
	default:
		return false
	}
	return true
}

// rejectFull sets a retriable error. The remaining space is reserved for deletions and startup.
func (h *partition) rejectFull(outcome *wire.ProduceResponsePartition) {
	outcome.Error, outcome.ErrorMessage = kafka.ErrKafkaStorageError, "the broker's disk is full"
	if env.OutOfInodes(h.Dir.Disk) {
		outcome.ErrorMessage = "the broker's disk is out of inodes"
	}
}

// rejectAppend sets the outcome of a batch that Append has rejected.
func (h *partition) rejectAppend(outcome *wire.ProduceResponsePartition, code kafka.ErrorCode,
	b batch.Batch) {
	rejection := batch.Verdict{Error: code}
	if code == kafka.ErrMessageTooLarge {
		rejection.Message = fmt.Sprintf("a batch of %d bytes exceeds the journal's size limit, "+
			"regardless of max.message.bytes", len(b))
	}
	h.reject(outcome, &rejection)
}

// acknowledged returns the high watermark for acks=all, and otherwise the local flushed end offset.
func (h *partition) acknowledged(all bool) kafka.Offset {
	if all {
		return h.HighWatermark()
	}
	return h.Log.FlushedEndOffset()
}

// reject sets the outcome of a rejected batch. As in Kafka, it includes the log start offset unless
// the batch is malformed or too large.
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
