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
)

// TruncationEvent is the trace event of a truncation, with the partition and the new end offset.
const TruncationEvent = "log is cut"

// take takes in an answer, and waits until what came is on disk. It reports false if the leader is
// to be left alone for a moment.
func (f *fetcher) take(t *task.Task, answer *kmsg.FetchResponse) bool {
	s, fine := f.manager, true
	var grown []fetched
	received := 0
	for i := range answer.Topics {
		topic := &answer.Topics[i]
		for j := range topic.Partitions {
			p := &topic.Partitions[j]
			first := received == 0
			received += len(p.RecordBatches)
			id := kafka.TopicPartition{Topic: topic.TopicID, Partition: kafka.Partition(p.Partition)}
			host, from := s.get(id), f.session.of(id)
			if from == nil {
				continue
			}
			if host == nil {
				from.passOver()
				continue
			}
			one := fetched{f, host, from, p, first}
			if err := one.take(t); errors.Is(err, errLeaderBusy) {
				fine = false
			} else if err != nil {
				from.passOver()
				s.followFailed(host, err)
			} else if len(p.RecordBatches) > 0 {
				grown = append(grown, one)
			} else if p.DivergingEpoch.Epoch < 0 {
				// Else the log was cut, and may still part from the leader's: that knows no epochs from
				// before its beginning.
				host.Followed(kafka.Offset(p.HighWatermark))
			}
		}
	}
	for _, one := range grown {
		onDisk(t, []*partition{one.host})
		if one.holds() {
			one.host.Followed(kafka.Offset(one.answer.HighWatermark))
		} else {
			one.asked.passOver()
		}
	}
	return fine
}

// followFailed handles an error in applying a response. Only a failure of this node's own disk
// stops the node.
func (s *Manager) followFailed(host *partition, err error) {
	switch {
	case host.Retired || errors.Is(err, log.ErrClosed):
	case errors.Is(err, errLeaderStorage):
		host.pauseFetching()
	case errors.Is(err, errBadResponse), errors.Is(err, log.ErrBadFollow),
		errors.Is(err, journal.ErrTooLarge):
		host.rejectResponse(err)
	case errors.Is(err, log.ErrCorrupt) && host.Log.Failed() == nil:
		host.readFailed(err) // the truncation is retried after the repair
		host.pauseFetching()
	default:
		s.DiskFailed(fmt.Errorf("follow %s-%d: %w", host.Topic, host.Partition.Partition, err))
	}
}

// errLeaderBusy: the leader does not serve the partition now.
var errLeaderBusy = errors.New("the leader does not serve the partition")

// errLeaderStorage: the leader cannot read its log at the fetch offset.
var errLeaderStorage = errors.New("the leader cannot read its log")

// fetched is what a leader has answered about one partition.
type fetched struct {
	fetcher *fetcher
	host    *partition
	asked   *followAsked
	answer  *kmsg.FetchResponseTopicPartition
	// first is set if no partition before it in the response has records.
	first bool
}

// holds reports whether the answer is still about this log: it ends where it did, and the leader is
// the same (KAFKA-18991).
func (f *fetched) holds() bool {
	h := f.host
	return !h.Retired && h.Role() == replica.Follower && h.Epoch() == f.asked.leaderEpoch
}

func (f *fetched) take(t *task.Task) error {
	h := f.host
	if !f.holds() || h.lacks() != f.asked.offset {
		f.asked.passOver()
		return nil
	}
	switch code := kafka.ErrorCode(f.answer.ErrorCode); {
	case code == kafka.ErrOffsetOutOfRange:
		return f.restart(t)
	case code == kafka.ErrKafkaStorageError:
		return errLeaderStorage
	case code != kafka.None:
		return errLeaderBusy
	case f.answer.DivergingEpoch.Epoch >= 0 && f.answer.DivergingEpoch.EndOffset < 0:
		return badResponse("the logs diverge at offset %d", f.answer.DivergingEpoch.EndOffset)
	case f.answer.DivergingEpoch.Epoch >= 0:
		f.asked.passOver() // where the leader's log begins, for one
		return f.truncate(t)
	}
	h.takesIn(int64(len(f.answer.RecordBatches)))
	if err := f.append(t); err != nil || !f.holds() {
		f.asked.passOver()
		return err
	}
	if start := kafka.Offset(f.answer.LogStartOffset); start > h.Log.LogStartOffset() {
		err := h.Log.DeleteRecords(min(start, h.Log.LogEndOffset()))
		h.LogCut()
		return err
	}
	return nil
}

// append appends the leader's batches as they are. One of a later epoch than was asked about is of
// another leader, and what comes before it may have been cut off there (KAFKA-18723).
func (f *fetched) append(t *task.Task) error {
	h, s := f.host, f.fetcher.manager
	if h.savesSpace() {
		f.asked.passOver()
		return nil
	}
	for rest := f.answer.RecordBatches; len(rest) > 0; {
		b, more, err := batch.Next(rest)
		if errors.Is(err, batch.ErrShort) {
			if f.first && len(rest) == len(f.answer.RecordBatches) {
				return badResponse("the first batch is incomplete") // KIP-74
			}
			return nil // the last one did not fit
		}
		if err == nil {
			err = b.Check()
		}
		if err != nil {
			return badResponse("%v", err)
		}
		if b.LeaderEpoch() > f.asked.leaderEpoch {
			return badResponse("a batch has the future leader epoch %d", b.LeaderEpoch())
		}
		if err := f.checkHeader(b, more); err != nil {
			return err
		}
		end, start := h.Log.LogEndOffset(), kafka.Offset(f.answer.LogStartOffset)
		if b.BaseOffset() < end && max(start, h.Log.LogStartOffset()) >= end {
			// This log ends within the batch, and has nothing that the leader has. Discard it.
			return f.beginAt(t, b.BaseOffset(), max(start, b.BaseOffset()))
		}
		if ok, err := f.admit(t, b); !ok {
			return err
		}
		for err = journal.ErrCongested; errors.Is(err, journal.ErrCongested); {
			if err = s.store.Journal.AwaitReady(t, len(b), kafka.Never); err != nil {
				return err
			}
			if !f.holds() {
				return nil
			}
			err = h.Log.AppendFetched(b)
		}
		if errors.Is(err, env.ErrNoSpace) {
			return errLeaderBusy // there may be room later
		}
		if err != nil {
			return err
		}
		rest = more
	}
	return nil
}

// truncate cuts off what the leader does not have: from where its epoch ends, or where that of this
// log does, whichever comes first. Source: KIP-101, KIP-279.
func (f *fetched) truncate(t *task.Task) error {
	h := f.host
	theirs := kafka.LeaderEpoch(f.answer.DivergingEpoch.Epoch)
	to := min(kafka.Offset(f.answer.DivergingEpoch.EndOffset), h.Log.LogEndOffset())
	if _, end := h.Log.EndOffsetForEpoch(theirs); end != kafka.NoOffset {
		to = min(to, end)
	}
	h.manager.World.Log.Warn("truncating records that the leader does not have", "topic", h.Topic,
		"partition", h.Partition.Partition, "leader", h.Leader(),
		"from", h.Log.LogEndOffset(), "to", to,
		"note", "none was acknowledged with acks=all, unless the leader election was unclean")
	if to < h.Log.LogStartOffset() {
		return f.beginAt(t, to, to) // what was deleted here is not what the leader has there
	}
	if f.cannotTruncate(to) {
		return f.replicateAgain(t, "it diverges from the leader's log within compacted offsets")
	}
	defer h.BeginTruncation()()
	// A corrupt base offset near the cut would make it remove too much.
	_, err := h.Log.Verify(t, to, 1)
	h.verified(to, to+1, err)
	if err := h.Log.Truncate(t, to); err != nil {
		return err
	}
	h.LogCut()
	f.fetcher.manager.World.Trace.Event(TruncationEvent, h.Topic, int64(h.Partition.Partition), int64(to))
	return nil
}
