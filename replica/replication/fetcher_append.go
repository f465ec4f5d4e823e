package replication

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/replica"
	"odradek/replica/storage"
)

// TruncationEvent is the trace event of a truncation, with the partition and the new end offset.
const TruncationEvent = "log is cut"

// applyResponse appends the fetched records and waits for the flush. It returns false if the
// fetcher should back off.
func (f *fetcher) applyResponse(t *task.Task, response *kmsg.FetchResponse) bool {
	m, succeeded := f.manager, true
	var appended []fetched
	received, listed, began := 0, 0, t.Now()
	for i := range response.Topics {
		topic := &response.Topics[i]
		for j := range topic.Partitions {
			p := &topic.Partitions[j]
			first, early := received == 0, f.stream.appendedOf(listed)
			listed++
			received += len(p.RecordBatches)
			id := kafka.TopicPartition{Topic: topic.TopicID, Partition: kafka.Partition(p.Partition)}
			hosted, from := m.get(id), f.session.responded(id)
			if from == nil {
				continue
			}
			if hosted == nil || hosted.Log.Failed() != nil {
				from.invalidate()
				continue
			}
			item := fetched{f, hosted, from, p, first, early}
			if err := item.apply(t); errors.Is(err, errLeaderBusy) {
				succeeded = false
			} else if err != nil {
				from.invalidate()
				m.applyFailed(hosted, err)
			} else if len(p.RecordBatches) > 0 {
				appended = append(appended, item)
			} else if p.DivergingEpoch.Epoch < 0 {
				// Adopt the leader's high watermark, unless this response caused a truncation. A truncated log
				// may still diverge, because the leader has no epochs below its log start offset to compare
				// with.
				hosted.Followed(kafka.Offset(p.HighWatermark))
			}
		}
	}
	for _, item := range appended {
		item.hosted.awaitFlushed(t)
		if item.isCurrent() {
			item.hosted.Followed(kafka.Offset(item.response.HighWatermark))
			item.hosted.evictUnread()
		} else {
			item.requested.invalidate()
		}
	}
	if received > 0 {
		f.stream.flushTime = t.Now().Since(began)
	}
	f.sizer.observe(received, f.stream.firstByte, t.Now())
	return succeeded
}

// evictUnread frees the page cache that a follower's records take, unless consumers or the log
// cleaner will read them.
func (p *partition) evictUnread() {
	if !p.manager.Node.Cluster.NearbyReads && !p.Rules.CompactedTopic {
		p.Log.EvictReplicated()
	}
}

// applyFailed handles an error in applying a response. Only a failure of this node's own disk
// takes the log directory offline.
func (m *Manager) applyFailed(hosted *partition, err error) {
	switch {
	case hosted.Retired || errors.Is(err, log.ErrClosed) || errors.Is(err, storage.ErrBlocked),
		errors.Is(err, errUnverified):
	case errors.Is(err, errLeaderStorage):
		hosted.pauseFetching()
	case errors.Is(err, errBadResponse), errors.Is(err, log.ErrBadFollow),
		errors.Is(err, journal.ErrTooLarge):
		hosted.rejectResponse(err)
	case errors.Is(err, log.ErrCorrupt) && hosted.Log.Failed() == nil:
		hosted.readFailed(err) // the truncation is retried after the repair
		hosted.pauseFetching()
	default:
		hosted.Dir.Fail(fmt.Errorf("follow %s-%d: %w", hosted.Topic, hosted.Partition.Partition, err))
	}
}

// errLeaderBusy means that the leader cannot serve the partition at the moment.
var errLeaderBusy = errors.New("the leader does not serve the partition")

// errLeaderStorage means that the leader cannot read its log at the fetch offset.
var errLeaderStorage = errors.New("the leader cannot read its log")

// fetched is one partition of a fetch response.
type fetched struct {
	fetcher   *fetcher
	hosted    *partition
	requested *fetchState
	response  *kmsg.FetchResponseTopicPartition
	// first is set if no partition before it in the response has records.
	first bool
	early earlyAppend
}

// isCurrent reports whether the replica still follows in the leader epoch of the request
// (KAFKA-18991).
func (f *fetched) isCurrent() bool {
	h := f.hosted
	return !h.Retired && h.Role() == replica.Follower && h.Epoch() == f.requested.leaderEpoch
}

func (f *fetched) apply(t *task.Task) error {
	h := f.hosted
	if !f.continuesLog() || f.early.bytes > len(f.response.RecordBatches) {
		f.requested.invalidate()
		return nil
	}
	switch code := kafka.ErrorCode(f.response.ErrorCode); {
	case code == kafka.ErrOffsetOutOfRange:
		return f.resetToLeaderStart(t)
	case code == kafka.ErrOffsetMovedToTieredStorage:
		return f.continueAfterRemote(t)
	case code == kafka.ErrKafkaStorageError:
		return errLeaderStorage
	case code != kafka.None:
		return errLeaderBusy
	case f.response.DivergingEpoch.Epoch >= 0 && f.response.DivergingEpoch.EndOffset < 0:
		return badResponse("the logs diverge at offset %d", f.response.DivergingEpoch.EndOffset)
	case f.response.DivergingEpoch.Epoch >= 0:
		f.requested.invalidate() // the response's log start offset and other fields are not applied
		return f.truncate(t)
	}
	h.matched = true
	h.recordReceived(int64(len(f.response.RecordBatches)))
	if err := f.append(t); err != nil || !f.isCurrent() {
		f.requested.invalidate()
		return err
	}
	if start := kafka.Offset(f.response.LogStartOffset); start > h.Log.LogStartOffset() {
		err := h.Log.DeleteRecords(min(start, h.Log.LogEndOffset()))
		h.LogTruncated()
		return err
	}
	return nil
}

// continuesLog reports whether the response still fits the end of the log: since the request, the
// replica has kept its role and epoch, and has appended nothing but the parts of this response that
// appendEarly received.
func (f *fetched) continuesLog() bool {
	return f.isCurrent() && f.hosted.fetchOffset() == f.requested.offset+f.early.offsets
}

// append appends the leader's remaining batches unchanged.
func (f *fetched) append(t *task.Task) error {
	h := f.hosted
	if h.savesSpace() {
		f.requested.invalidate()
		return nil
	}
	for rest := f.response.RecordBatches[f.early.bytes:]; len(rest) > 0; {
		b, more, err := batch.Next(rest)
		if errors.Is(err, batch.ErrShort) {
			if f.first && len(rest) == len(f.response.RecordBatches) {
				return badResponse("the first batch is incomplete") // KIP-74 requires it to be whole
			}
			return nil // the last batch was cut off by the size limit
		}
		if err != nil {
			return badResponse("%v", err)
		}
		if err := f.checkBatch(b, more); err != nil {
			return err
		}
		end, start := h.Log.LogEndOffset(), kafka.Offset(f.response.LogStartOffset)
		if b.BaseOffset() < end && max(start, h.Log.LogStartOffset()) >= end {
			// The local log ends inside this batch and shares no records with the leader's. Discard it.
			return f.resetLog(t, b.BaseOffset(), max(start, b.BaseOffset()))
		}
		if ok, err := f.admit(t, b); !ok {
			return err
		}
		for err = journal.ErrCongested; errors.Is(err, journal.ErrCongested); {
			h.Dir.Logs.Pace(t)
			err = h.Dir.Await(t, func(until kafka.Instant) error {
				if h.IsUnresponsive() {
					return storage.ErrBlocked
				}
				return h.Log.AwaitReady(t, len(b), until)
			})
			if err != nil {
				return err
			}
			if !f.isCurrent() {
				return nil
			}
			err = h.Log.AppendFetched(b)
		}
		if errors.Is(err, env.ErrNoSpace) {
			return errLeaderBusy // retry when space is free
		}
		if err != nil {
			return err
		}
		rest = more
	}
	return nil
}
