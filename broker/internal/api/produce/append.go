package produce

import (
	"errors"
	"fmt"

	"odradek/core/batch"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/wire"
	"odradek/replica/partitions"
)

// AppendEvent is the trace event of an append, with its first and last offset.
const AppendEvent = "append"

// checkWritable returns the error and its message if a partition accepts no batch now. hosted is
// nil if the partition is not open. A full or stalled disk gets a retriable error, because waiting
// for it would block the connection's other partitions.
func (h *Handler) checkWritable(hosted *partitions.Hosted, id kafka.TopicPartition,
	acks int16) (kafka.ErrorCode, string) {
	switch {
	case hosted == nil || hosted.Retired:
		return h.partitions.AbsentCode(id), ""
	case hosted.Log.Failed() != nil:
		return kafka.ErrKafkaStorageError, ""
	case !hosted.Leads():
		return kafka.ErrNotLeaderOrFollower, ""
	case acks == -1 && hosted.UnderMinISR():
		return kafka.ErrNotEnoughReplicas, ""
	case hosted.Dir.Disk.Full(): // the remaining space is reserved for deletions and startup
		if hosted.Dir.Disk.OutOfInodes() {
			return kafka.ErrKafkaStorageError, "the broker's disk is out of inodes"
		}
		return kafka.ErrKafkaStorageError, "the broker's disk is full"
	case hosted.IsUnresponsive():
		return kafka.ErrKafkaStorageError, "the broker's disk is stalled"
	}
	return kafka.None, ""
}

// appendBatch validates an entry, appends it to a writable partition and fills in outcome, which
// must still have the defaults that AddPartition set. If it returns a reason to wait, nothing was
// appended and outcome is unchanged.
//
// next is the offset after the batch, which the acknowledgement waits for. It is 0 for a rejected
// batch.
func (h *Handler) appendBatch(hosted *partitions.Hosted, e *produceEntry,
	header *wire.RequestHeader, outcome *wire.ProduceResponsePartition) (next kafka.Offset,
	reason waitReason) {
	var verdict batch.Verdict
	e.validate(hosted, header.Version, &verdict)
	if verdict.Deferred {
		e.keep(verdict)
		return 0, needsLargeWorker
	}
	if verdict.Error != kafka.None {
		if verdict.Error == kafka.ErrInvalidTimestamp {
			hosted.NoteRejectedTimestamp(batch.Batch(e.records).MaxTimestamp())
		}
		reject(hosted, outcome, &verdict)
		return 0, done
	}
	b := verdict.Batch
	// Admission precedes verification, or the transaction's marker would add the rejected producer.
	admitted := h.admits(hosted, b, header.ClientID)
	if !admitted {
		h.noteRejection(hosted, b)
		outcome.Error, outcome.ErrorMessage = kafka.ErrNotEnoughReplicas, notAdmittedMessage
		return 0, done
	}
	if e.isUnverified(hosted, b) {
		e.keep(verdict)
		return 0, needsCoordinator
	}
	if e.verification != nil {
		rejected := rejectByVerification(e.verification, b, header.Version, outcome)
		if rejected {
			return 0, done
		}
	}
	appended, code, err := hosted.Append(b)
	if err != nil {
		if errors.Is(err, journal.ErrCongested) {
			e.keep(verdict)
			return 0, needsSpace
		}
		hosted.Dir.Fail(err)
		outcome.Error = kafka.ErrKafkaStorageError
		return 0, done
	}
	if code != kafka.None {
		rejectAppend(hosted, outcome, code, b)
		return 0, done
	}
	if !appended.Duplicate {
		h.World.Trace.Event(AppendEvent, hosted.Topic, int64(appended.BaseOffset),
			int64(appended.LastOffset))
		h.partitions.CountAppended(hosted.Partition.Topic, b, appended)
		hosted.Log.FlushWritten()
	}
	outcome.BaseOffset = appended.BaseOffset
	outcome.LogAppendTime = appended.LogAppendTime
	outcome.LogStartOffset = hosted.Log.FlushedStartOffset()
	return appended.LastOffset + 1, done
}

// validate checks an entry's batch against the topic's rules, or reuses an earlier result. verdict
// must be empty.
func (e *produceEntry) validate(hosted *partitions.Hosted, version int16, verdict *batch.Verdict) {
	rules := &hosted.Rules
	// A restore seals a topic with max.message.bytes=0, which must also stop a batch that has waited.
	if e.verdict == nil || rules.MaxMessageBytes == 0 {
		rules.Now = hosted.ProduceTime()
		rules.ProduceVersion = version
		verdict.Validate(e.records, rules)
		return
	}
	*verdict = *e.verdict
	// Other batches may have been appended since the validation, with a later LogAppendTime.
	isStamped := verdict.Batch != nil && verdict.LogAppendTime != kafka.NoTimestamp
	if isStamped && rules.TimestampType == batch.LogAppendTime {
		verdict.LogAppendTime = hosted.ProduceTime()
		verdict.Batch.SetMaxTimestamp(batch.LogAppendTime, verdict.LogAppendTime)
	}
}

// keep saves the verdict of an entry that must wait. Validation and Append change a batch in place,
// so a second validation could reject it.
func (e *produceEntry) keep(verdict batch.Verdict) { e.verdict = &verdict }

// rejectAppend sets the outcome of a batch that Append has rejected.
func rejectAppend(hosted *partitions.Hosted, outcome *wire.ProduceResponsePartition,
	code kafka.ErrorCode, b batch.Batch) {
	rejection := batch.Verdict{Error: code}
	if code == kafka.ErrMessageTooLarge {
		rejection.Message = fmt.Sprintf("a batch of %d bytes exceeds the journal's size limit, "+
			"regardless of max.message.bytes", len(b))
	}
	reject(hosted, outcome, &rejection)
}

// reject sets the outcome of a rejected batch. As in Kafka, it includes the log start offset unless
// the batch is malformed or too large.
func reject(hosted *partitions.Hosted, outcome *wire.ProduceResponsePartition, v *batch.Verdict) {
	outcome.Error, outcome.ErrorMessage = v.Error, v.Message
	for _, fault := range v.RecordErrors {
		outcome.RecordErrors = append(outcome.RecordErrors, wire.RecordError(fault))
	}
	switch v.Error {
	case kafka.ErrCorruptMessage, kafka.ErrMessageTooLarge, kafka.ErrRecordListTooLarge:
	default:
		if !v.Outright {
			outcome.LogStartOffset = hosted.Log.FlushedStartOffset()
		}
	}
}
