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

// produce appends one entry and fills in outcome, which must still have the defaults that
// AddPartition set. queued means that earlier batches of the connection are waiting for
// verification.
//
// next is the offset after the batch, which the acknowledgement waits for. If done is false,
// nothing was appended, and e.spaceNeeded, e.large or e.unverified gives the reason.
func (p *partition) produce(h *Handler, e *produceEntry, header *wire.RequestHeader, acks int16,
	queued bool, outcome *wire.ProduceResponsePartition) (next kafka.Offset, done bool) {
	e.spaceNeeded, e.unverified = 0, false
	if p.Log.Failed() != nil {
		outcome.Error = kafka.ErrKafkaStorageError
		return 0, true
	}
	if !p.Leads() {
		outcome.Error = kafka.ErrNotLeaderOrFollower
		return 0, true
	}
	e.reachedLeader = true
	if acks == -1 && p.UnderMinISR() {
		outcome.Error = kafka.ErrNotEnoughReplicas
		return 0, true
	}
	if p.rejectImpaired(outcome) {
		return 0, true
	}
	var verdict batch.Verdict
	p.validate(h, e, header.Version, &verdict)
	if verdict.Deferred {
		e.large, e.verdict = true, nil
		return 0, false
	}
	if verdict.Error != kafka.None {
		if verdict.Error == kafka.ErrInvalidTimestamp {
			p.NoteRejectedTimestamp(batch.Batch(e.records).MaxTimestamp())
		}
		p.reject(outcome, &verdict)
		return 0, true
	}
	// Admission precedes verification, or the transaction's marker would add the rejected producer.
	id := verdict.Batch.ProducerID()
	isNew := id >= 0 && !queued && !p.Log.KnowsProducer(id)
	if isNew && !p.admit(verdict.Batch, header.ClientID, outcome) {
		return 0, true
	}
	code := kafka.None
	if e.unverified = queued; !queued && verdict.Batch.IsTransactional() {
		code = p.checkTransaction(e, verdict.Batch, header.Version)
	}
	switch {
	case e.unverified:
		e.keep(verdict)
		return 0, false
	case code != kafka.None:
		p.reject(outcome, &batch.Verdict{Error: code})
		return 0, true
	}
	appended, code, err := p.Append(verdict.Batch)
	if err != nil {
		if errors.Is(err, journal.ErrCongested) {
			e.spaceNeeded = len(verdict.Batch)
			e.keep(verdict)
			return 0, false
		}
		p.Dir.Fail(err)
		outcome.Error = kafka.ErrKafkaStorageError
		return 0, true
	}
	if code != kafka.None {
		p.rejectAppend(outcome, code, verdict.Batch)
		return 0, true
	}
	if verdict.Batch.IsTransactional() {
		p.ClearVerification(verdict.Batch.ProducerID())
	}
	if !appended.Duplicate {
		h.World.Trace.Event(AppendEvent, p.Topic, int64(appended.BaseOffset), int64(appended.LastOffset))
		h.partitions.CountAppended(p.Partition.Topic, verdict.Batch, appended)
		p.Log.FlushWritten()
	}
	outcome.BaseOffset, outcome.LogAppendTime = appended.BaseOffset, appended.LogAppendTime
	outcome.LogStartOffset = p.Log.FlushedStartOffset()
	return appended.LastOffset + 1, true
}

// validate checks an entry's batch against the topic's rules, or reuses an earlier result. verdict
// must be empty.
func (p *partition) validate(h *Handler, e *produceEntry, version int16, verdict *batch.Verdict) {
	// A restore seals a topic with max.message.bytes=0, which must also stop a batch that has waited.
	if e.verdict != nil && p.Rules.MaxMessageBytes > 0 {
		*verdict = *e.verdict
		p.restamp(verdict)
		return
	}
	p.Rules.Now, p.Rules.ProduceVersion = p.ProduceTime(), version
	verdict.Validate(e.records, &p.Rules)
}

// restamp updates the LogAppendTime of a batch that has waited, because other batches may have been
// appended since its validation.
func (p *partition) restamp(verdict *batch.Verdict) {
	isStamped := verdict.Batch != nil && verdict.LogAppendTime != kafka.NoTimestamp
	if isStamped && p.Rules.TimestampType == batch.LogAppendTime {
		verdict.LogAppendTime = p.ProduceTime()
		verdict.Batch.SetMaxTimestamp(batch.LogAppendTime, verdict.LogAppendTime)
	}
}

// keep saves the verdict of an entry that must wait. Validation stamps a batch with LogAppendTime
// in place, so a second validation would reject it.
func (e *produceEntry) keep(verdict batch.Verdict) { e.verdict = &verdict }

// rejectImpaired sets a retriable error if the disk is full or stalled, and reports whether it did.
// Waiting for the disk instead would block the connection's other partitions.
func (p *partition) rejectImpaired(outcome *wire.ProduceResponsePartition) bool {
	switch {
	case p.Dir.Disk.Full():
		p.rejectFull(outcome)
	case p.IsUnresponsive():
		outcome.Error, outcome.ErrorMessage = kafka.ErrKafkaStorageError, "the broker's disk is stalled"
	default:
		return false
	}
	return true
}

// rejectFull sets the retriable error for a full disk. Any space that is still free is reserved for
// deletions and startup.
func (p *partition) rejectFull(outcome *wire.ProduceResponsePartition) {
	outcome.Error, outcome.ErrorMessage = kafka.ErrKafkaStorageError, "the broker's disk is full"
	if env.OutOfInodes(p.Dir.Disk) {
		outcome.ErrorMessage = "the broker's disk is out of inodes"
	}
}

// rejectAppend sets the outcome of a batch that Append has rejected.
func (p *partition) rejectAppend(outcome *wire.ProduceResponsePartition, code kafka.ErrorCode,
	b batch.Batch) {
	rejection := batch.Verdict{Error: code}
	if code == kafka.ErrMessageTooLarge {
		rejection.Message = fmt.Sprintf("a batch of %d bytes exceeds the journal's size limit, "+
			"regardless of max.message.bytes", len(b))
	}
	p.reject(outcome, &rejection)
}

// acknowledged returns the high watermark for acks=all, and otherwise the local flushed end offset.
func (p *partition) acknowledged(all bool) kafka.Offset {
	if all {
		return p.HighWatermark()
	}
	return p.Log.FlushedEndOffset()
}

// reject sets the outcome of a rejected batch. As in Kafka, it includes the log start offset unless
// the batch is malformed or too large.
func (p *partition) reject(outcome *wire.ProduceResponsePartition, v *batch.Verdict) {
	outcome.Error, outcome.ErrorMessage = v.Error, v.Message
	for _, fault := range v.RecordErrors {
		outcome.RecordErrors = append(outcome.RecordErrors, wire.RecordError(fault))
	}
	switch v.Error {
	case kafka.ErrCorruptMessage, kafka.ErrMessageTooLarge, kafka.ErrRecordListTooLarge:
	default:
		if !v.Outright {
			outcome.LogStartOffset = p.Log.FlushedStartOffset()
		}
	}
}
