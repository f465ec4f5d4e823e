package fetch

import (
	"errors"

	"odradek/broker/internal/storage"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/replica"
)

// fetchEntry is one partition of a fetch, between the connection's shard and
// the partition's.
type fetchEntry struct {
	id    kafka.TopicPartition
	shard int
	// local is the partition when it is on the connection's own shard.
	local *partition

	offset             kafka.Offset
	currentLeaderEpoch kafka.LeaderEpoch
	lastFetchedEpoch   kafka.LeaderEpoch
	bytesMax           int
	// logStart is where a follower's own log begins.
	logStart kafka.Offset

	outcome fetchOutcome
	watch   replica.Watch
}

// fetchOutcome is what one look at a partition found.
type fetchOutcome struct {
	code kafka.ErrorCode
	// mark is what has to move for another look to find more: see fetchLimits.mark.
	mark             kafka.Offset
	highWatermark    kafka.Offset
	lastStableOffset kafka.Offset
	logStartOffset   kafka.Offset
	// records are whole batches of one segment; none when its Length is 0.
	records log.Range
	// aborted are the transactions whose records in there a read_committed consumer drops, in
	// the order of their end markers.
	aborted []wire.AbortedTransaction
	// pinned is set when records.File was pinned until it is sent.
	pinned bool
	// diverging tells a reader whose last batch is of another history where
	// the common one ends.
	diverging      bool
	divergingEpoch kafka.LeaderEpoch
	divergingEnd   kafka.Offset
	// redirected is set when the consumer is to read from another replica, the preferred one.
	redirected bool
	preferred  kafka.BrokerID
	// unread is set when the partition was not even looked at.
	unread bool
	// cold is set when the bytes are not in memory: a task has to fetch them.
	cold bool
	// bytesAvailable is how much counts towards min_bytes: the records, or, when the
	// partition's own limit kept some of them back, as much as that limit.
	bytesAvailable int64
	// complete is set when the log goes on in another segment than that of the
	// records, or when they fill the response: waiting can add nothing to them.
	complete bool
}

func failedFetch(code kafka.ErrorCode) fetchOutcome {
	return fetchOutcome{code: code, highWatermark: kafka.NoOffset,
		lastStableOffset: kafka.NoOffset, logStartOffset: kafka.NoOffset}
}

// bytes is how much the entry adds to the response.
func (o *fetchOutcome) bytes() int64 { return o.records.Length }

// urgent reports whether the answer should not wait for more records. That a
// partition is not known is no reason: another one may get some.
func (o *fetchOutcome) urgent() bool {
	return o.code != kafka.None && !o.unread || o.diverging || o.complete || o.redirected
}

// setRecords takes in what was read below a bound, of a request's partition that has
// a limit of its own. Source: Kafka, DelayedFetch.
func (o *fetchOutcome) setRecords(
	records log.Range, upTo kafka.Offset, partitionBytesMax int, limits fetchLimits,
) {
	o.records, o.bytesAvailable, o.complete = records, records.Length, false
	switch {
	case records.NextOffset >= upTo:
	case records.Length > 0 && records.SegmentEnd < upTo,
		limits.bytesLeft <= int64(partitionBytesMax):
		o.complete = true
	default:
		o.bytesAvailable = max(records.Length, int64(partitionBytesMax))
	}
}

// fetchLimits are the request's bounds as far as one shard needs them.
type fetchLimits struct {
	// bytesLeft bounds all records of the response; the first batch of a
	// response is whole whatever its size (KIP-74).
	bytesLeft int64
	committed bool
	// follower is the broker that fetches for its own replica, or NoBroker, and process its epoch.
	follower    kafka.BrokerID
	brokerEpoch kafka.BrokerEpoch
	// anyReplica: a consumer may read from a follower, too. rack is where it is, "" if a leader need
	// not know.
	anyReplica bool
	rack       string
	// repairs is set for a peer that reads in order to repair its replica.
	repairs bool
}

// end is the bound of what may be read of a partition: a follower gets everything that there is.
func (l *fetchLimits) end(h *partition) kafka.Offset {
	if l.follower != kafka.NoBroker {
		return h.Log.LogEndOffset()
	}
	return h.FetchLimit(l.committed)
}

// mark is what moves when there may be more to read.
func (l *fetchLimits) mark(h *partition) kafka.Offset {
	if l.follower != kafka.NoBroker {
		return h.Log.LogEndOffset() + h.Log.FlushedStartOffset() // on a leader both only grow
	}
	return h.HighWatermark()
}

// read fills an entry's outcome without waiting. With atLeastOne the first
// batch comes whole even when it is over the limits.
func (h *partition) read(e *fetchEntry, limits fetchLimits, atLeastOne bool) {
	if h.Log.Failed() != nil {
		e.outcome = failedFetch(kafka.ErrKafkaStorageError)
		return
	}
	// To a Fetch, and to it alone, every negative epoch is none.
	code := h.CheckEpoch(max(e.currentLeaderEpoch, kafka.NoLeaderEpoch))
	if code == kafka.None && !h.serves(&limits) {
		code = kafka.ErrNotLeaderOrFollower
	}
	if code != kafka.None {
		e.outcome = failedFetch(code)
		return
	}
	if limits.follower != kafka.NoBroker {
		if code := h.checkFollower(e, limits.follower); code != kafka.None {
			e.outcome = failedFetch(code)
			return
		}
	}
	upTo := limits.end(h)
	e.outcome = fetchOutcome{mark: limits.mark(h), highWatermark: h.HighWatermark(),
		lastStableOffset: h.LastStableOffset(), logStartOffset: h.Log.FlushedStartOffset()}
	if limits.rack != "" && h.selectReadReplica(e, limits.rack) ||
		h.divergesInGap(e, limits) || h.diverges(e) {
		return
	}
	if e.offset < h.Log.LogStartOffset() || e.offset > h.Log.LogEndOffset() {
		e.outcome = failedFetch(kafka.ErrOffsetOutOfRange)
		return
	}
	if limits.follower != kafka.NoBroker {
		h.recordFollowerFetch(e, limits)
		if h.handler.replication.IsThrottled(h.Hosted, limits.follower) {
			return
		}
	}
	bytesMax := int(min(int64(e.bytesMax), limits.bytesLeft))
	if e.offset >= upTo {
		return
	}
	if e.bytesMax < 0 {
		e.outcome = failedFetch(kafka.ErrUnknownServerError) // as Kafka answers it
		return
	}
	if bytesMax <= 0 && !atLeastOne {
		e.outcome.complete = limits.bytesLeft <= 0
		return
	}
	records, err := h.Log.Read(e.offset, upTo, bytesMax, atLeastOne)
	switch {
	case errors.Is(err, env.ErrCold) || storage.IsUnlocated(err) && h.handler.scrubber.VerifiesReads():
		e.outcome.cold = true
	case err != nil:
		h.handler.replication.ReportVerified(h.Hosted, e.offset, e.offset+1, err)
		e.outcome = failedFetch(kafka.ErrKafkaStorageError)
	default:
		e.outcome.setRecords(records, upTo, e.bytesMax, limits)
		e.outcome.cold = !h.resident(records) || h.mustVerify(e, &limits, upTo)
		if !e.outcome.cold {
			h.handler.replication.RecordSent(h.Hosted, limits.follower, records.Length)
		}
	}
	if limits.committed && e.outcome.records.Length > 0 && h.findAborted(nil, e) != nil {
		e.outcome.cold = true // readCold can wait
	}
}

// findAborted finds the aborted transactions that have something among the records found, or
// their end marker. Without a task it does not wait.
func (h *partition) findAborted(t *task.Task, e *fetchEntry) error {
	found, err := h.Log.AbortedTransactions(t, nil, e.offset, e.outcome.records.NextOffset)
	e.outcome.aborted = nil
	for _, a := range found {
		e.outcome.aborted = append(e.outcome.aborted,
			wire.AbortedTransaction{ProducerID: a.ProducerID, FirstOffset: a.FirstOffset})
	}
	return err
}

// findAbortedCold is findAborted for who can wait: an index that is damaged is made anew.
func (h *partition) findAbortedCold(t *task.Task, e *fetchEntry) error {
	err := h.findAborted(t, e)
	if errors.Is(err, log.ErrCorrupt) {
		if err = h.Log.RepairTransactionIndex(t); err == nil {
			err = h.findAborted(t, e)
		}
	}
	return err
}

// readCold fills an entry's outcome as look does, waiting for the disk.
func (h *partition) readCold(t *task.Task, e *fetchEntry, limits fetchLimits, atLeastOne bool) {
	bytesMax := int(min(int64(e.bytesMax), limits.bytesLeft))
	upTo := limits.end(h)
	// The first look is a while ago: what is told belongs to what is read.
	e.outcome.highWatermark, e.outcome.lastStableOffset = h.HighWatermark(), h.LastStableOffset()
	e.outcome.mark = limits.mark(h)
	e.outcome.drop()
	records, err := h.handler.replication.ReadVerified(t, h.Hosted, e.offset, upTo, bytesMax,
		atLeastOne)
	if err == nil && records.Length > 0 {
		e.outcome.records = records
		e.outcome.pin()
		if err = records.File.Prefetch(t, records.Position, records.Length); err != nil {
			e.outcome.unpin()
		}
	}
	if err == nil && limits.committed && records.Length > 0 {
		if err = h.findAbortedCold(t, e); err != nil {
			e.outcome.unpin()
		}
	}
	e.outcome.cold = false
	switch {
	case !h.serves(&limits):
		e.outcome.unpin()
		e.outcome = failedFetch(kafka.ErrNotLeaderOrFollower)
	case errors.Is(err, log.ErrOutOfRange):
		e.outcome = failedFetch(kafka.ErrOffsetOutOfRange)
	case err != nil:
		h.handler.replication.ReportVerified(h.Hosted, e.offset, e.offset+1, err)
		e.outcome = failedFetch(kafka.ErrKafkaStorageError)
	default:
		h.handler.replication.RecordSent(h.Hosted, limits.follower, records.Length)
		e.outcome.setRecords(records, upTo, e.bytesMax, limits)
	}
}

// tailBytes is how near the end of a segment a range counts as in memory
// without asking: it was written moments ago.
const tailBytes = 1 << 20

func (h *partition) resident(r log.Range) bool {
	if r.Length == 0 || int64(r.Position) >= r.File.Size()-tailBytes {
		return true
	}
	return r.File.Resident(r.Position, r.Length)
}

// diverges finds out whether the reader's last batch belongs to another history
// of the log. An offset before the log's beginning is out of range whatever the epochs are
// (KAFKA-12996). Source: KIP-595, Fetch v12.
func (h *partition) diverges(e *fetchEntry) bool {
	if e.lastFetchedEpoch <= kafka.NoLeaderEpoch {
		return false
	}
	epoch, end := h.Log.EndOffsetForEpoch(e.lastFetchedEpoch)
	if end == kafka.NoOffset || epoch == kafka.NoLeaderEpoch || e.offset < h.Log.LogStartOffset() {
		e.outcome = failedFetch(kafka.ErrOffsetOutOfRange)
		return true
	}
	if epoch == e.lastFetchedEpoch && end >= e.offset {
		return false
	}
	e.outcome.diverging = true
	e.outcome.divergingEpoch, e.outcome.divergingEnd = epoch, end
	return true
}
