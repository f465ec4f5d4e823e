package fetch

import (
	"errors"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/core/variant"
	"odradek/core/wire"
	"odradek/replica"
	"odradek/replica/storage"
)

// fetchEntry is one partition of a fetch. It passes between the connection's shard and the
// partition's.
type fetchEntry struct {
	id    kafka.TopicPartition
	shard int
	// local is the partition if the connection's shard owns it, and nil otherwise.
	local *partition

	offset             kafka.Offset
	currentLeaderEpoch kafka.LeaderEpoch
	lastFetchedEpoch   kafka.LeaderEpoch
	bytesMax           int
	// logStart is the follower's log start offset.
	logStart kafka.Offset

	outcome fetchOutcome
	watch   replica.Watch
}

// fetchOutcome is the result of reading one partition.
type fetchOutcome struct {
	code kafka.ErrorCode
	// mark is the value of fetchLimits.mark at the time of the read.
	mark             kafka.Offset
	highWatermark    kafka.Offset
	lastStableOffset kafka.Offset
	logStartOffset   kafka.Offset
	// records holds whole batches of one segment. It is empty if its Length is 0.
	records log.Range
	// copied holds the records if they were copied into memory, in which case records.File is nil; see
	// copy.go.
	copied []byte
	// buffered holds the records instead if they are in the leg's buffer; see buffered.go.
	buffered []byte
	// aborted lists the transactions whose records a read_committed consumer must skip, in marker
	// order.
	aborted []wire.AbortedTransaction
	// pinned is set while records.File is pinned for sending.
	pinned bool
	// diverging is set if the reader's log diverges. The next two fields give the end of the common
	// prefix.
	diverging      bool
	divergingEpoch kafka.LeaderEpoch
	divergingEnd   kafka.Offset
	// redirected is set if the consumer should fetch from the preferred read replica.
	redirected bool
	preferred  kafka.BrokerID
	// unread is set if the entry failed before its partition was read.
	unread bool
	// cold is why the read must be repeated in a task, or notCold.
	cold coldReason
	// pending is set if the records are being read from remote storage.
	pending bool
	// throttled is set if a throttle withholds the records from a follower. The fetch then waits no
	// longer than until retryAt.
	throttled bool
	retryAt   kafka.Instant
	// bytesAvailable counts towards min_bytes. It is the size of the records, or the partition's limit
	// if that limit cut the read short.
	bytesAvailable int64
	// complete is set if waiting cannot add records: the log continues in another segment, or the
	// response is full.
	complete bool
	// caughtUp is set if the partition may become idle; see partition.isCaughtUp.
	caughtUp bool
}

func failedFetch(code kafka.ErrorCode) fetchOutcome {
	return fetchOutcome{code: code, highWatermark: kafka.NoOffset,
		lastStableOffset: kafka.NoOffset, logStartOffset: kafka.NoOffset}
}

// bytes returns the size of the entry's records.
func (o *fetchOutcome) bytes() int64 { return o.records.Length }

// urgent reports whether to respond without waiting for more records. An unknown partition is not
// urgent, because other partitions may still receive records.
func (o *fetchOutcome) urgent() bool {
	failed := o.code != kafka.None && !o.unread
	return failed || o.diverging || o.complete || o.redirected
}

// setRecords stores the records read below upTo, and determines whether waiting could add more.
// Source: Kafka, DelayedFetch.
func (o *fetchOutcome) setRecords(
	records log.Range, upTo kafka.Offset, partitionBytesMax int, limits fetchLimits,
) {
	o.records = records
	o.bytesAvailable = records.Length
	o.complete = false
	switch {
	case records.NextOffset >= upTo:
	case records.Length > 0 && records.SegmentEnd < upTo,
		limits.bytesLeft <= int64(partitionBytesMax):
		o.complete = true
	default:
		o.bytesAvailable = max(records.Length, int64(partitionBytesMax))
	}
}

// pin keeps the file of the records open until unpin.
func (o *fetchOutcome) pin() {
	if !o.pinned && o.records.Length > 0 && o.records.File != nil {
		o.records.File.Pin()
		o.pinned = true
	}
}

func (o *fetchOutcome) unpin() {
	if o.pinned {
		o.pinned = false
		o.records.File.Unpin()
	}
}

// drop removes the records from an outcome.
func (o *fetchOutcome) drop() {
	o.unpin()
	o.records = log.Range{}
	o.copied = nil
	o.buffered = nil
	o.aborted = nil
}

// fetchLimits holds the request parameters that a leg needs.
type fetchLimits struct {
	// bytesLeft limits the records in the response. The first batch may exceed it (KIP-74).
	bytesLeft int64
	// copies is the leg's buffer. It is set only during fetchLeg.readEntries.
	copies    *copyBuffer
	committed bool
	// follower and brokerEpoch identify the fetching replica. follower is NoBroker for a consumer.
	follower    kafka.BrokerID
	brokerEpoch kafka.BrokerEpoch
	// anyReplica is set if the consumer may fetch from a follower. rack is its rack, or "" without
	// replica selection.
	anyReplica bool
	rack       string
	// repairs is set for a peer that reads to repair its replica. salvages is set if it also accepts
	// records above the high watermark; see repair.go.
	repairs, salvages bool
}

// end returns the exclusive upper bound of the read. For a follower it is the log end offset.
func (l *fetchLimits) end(p *partition) kafka.Offset {
	if l.follower != kafka.NoBroker || l.salvages {
		return p.Log.LogEndOffset()
	}
	return p.FetchLimit(l.committed)
}

// mark returns a value that changes whenever there may be more to read.
func (l *fetchLimits) mark(p *partition) kafka.Offset {
	if l.follower != kafka.NoBroker {
		// On a leader, both offsets only grow, so their sum changes if either does.
		return p.Log.LogEndOffset() + p.Log.FlushedStartOffset()
	}
	return p.HighWatermark() + kafka.Offset(p.Wakeups)
}

// validate sets an entry's outcome, without records. It returns false for an error, a divergence or
// a redirect. It does not change the partition.
func (p *partition) validate(e *fetchEntry, limits fetchLimits) bool {
	if p.Log.Failed() != nil {
		e.outcome = failedFetch(kafka.ErrKafkaStorageError)
		return false
	}
	// Fetch, unlike other APIs, treats every negative leader epoch as "no epoch".
	code := p.CheckEpoch(max(e.currentLeaderEpoch, kafka.NoLeaderEpoch))
	if code == kafka.None && !p.serves(&limits) {
		code = kafka.ErrNotLeaderOrFollower
	}
	if code != kafka.None {
		e.outcome = failedFetch(code)
		return false
	}
	if limits.follower != kafka.NoBroker {
		if code := p.checkFollower(e, limits.follower); code != kafka.None {
			e.outcome = failedFetch(code)
			return false
		}
	}
	e.outcome = fetchOutcome{mark: limits.mark(p), highWatermark: p.HighWatermark(),
		lastStableOffset: p.LastStableOffset(), logStartOffset: p.Log.FlushedStartOffset()}
	if limits.rack != "" {
		redirected := p.selectReadReplica(e, limits.rack)
		if redirected {
			return false
		}
	}
	diverged := p.divergesInGap(e, limits) || p.diverges(e)
	if diverged {
		return false
	}
	if e.offset < p.Log.LogStartOffset() || e.offset > p.Log.LogEndOffset() {
		e.outcome = failedFetch(kafka.ErrOffsetOutOfRange)
		return false
	}
	return true
}

// read fills an entry's outcome without blocking, or returns why it cannot. With atLeastOne, the
// first batch may exceed the limits.
func (p *partition) read(e *fetchEntry, limits fetchLimits, atLeastOne bool) coldReason {
	if limits.salvages {
		e.outcome = fetchOutcome{}
		return needsSalvage
	}
	valid := p.validate(e, limits)
	if !valid {
		return notCold
	}
	upTo := limits.end(p)
	if limits.follower != kafka.NoBroker {
		p.recordFollowerFetch(e, limits)
		if p.handler.replication.IsThrottled(p.Hosted, limits.follower) {
			e.outcome.throttled = true
			e.outcome.retryAt = p.handler.replication.NextAllowance(p.Hosted, limits.follower)
			return notCold
		}
	}
	bytesMax := p.readLimit(e, &limits)
	switch {
	case e.offset >= upTo:
		e.outcome.caughtUp = p.isCaughtUp(e.offset, &limits)
	case e.bytesMax < 0:
		e.outcome = failedFetch(kafka.ErrUnknownServerError) // as in Kafka
	case bytesMax <= 0 && !atLeastOne:
		e.outcome.complete = limits.bytesLeft <= 0
	case e.offset < p.Log.LocalStartOffset():
		p.readRemote(e, limits, atLeastOne)
	default:
		return p.readCached(e, &limits, upTo, bytesMax, atLeastOne)
	}
	return notCold
}

// readCached is the end of read for records in the local log.
func (p *partition) readCached(e *fetchEntry, limits *fetchLimits, upTo kafka.Offset, bytesMax int,
	atLeastOne bool) coldReason {
	records, err := p.readLocal(e, limits.copies, upTo, bytesMax, atLeastOne)
	switch {
	case errors.Is(err, env.ErrCold):
		return needsDisk
	case errors.Is(err, env.ErrNoDescriptors):
		return needsDescriptor
	case storage.IsUnlocated(err) && p.handler.scrubber.VerifiesReads():
		return needsCheck
	case err != nil:
		p.failRead(e, err)
		return notCold
	}
	inFile := e.outcome.buffered == nil
	if inFile {
		lent := records.Lend()
		if !lent {
			return needsDescriptor
		}
	}
	e.outcome.setRecords(records, upTo, e.bytesMax, *limits)
	if records.Length == 0 {
		return notCold
	}
	if inFile && !records.Resident(records.Position, records.Length, p.handler.World.Loop.Now()) {
		return needsDisk
	}
	suspect := p.mustVerify(e, limits, upTo)
	if suspect {
		return needsCheck
	}
	if limits.committed {
		if err := p.findAborted(nil, e); err != nil {
			return needsTransactionIndex
		}
	}
	p.handler.replication.RecordSent(p.Hosted, limits.follower, records.Length)
	return notCold
}

// failRead fails an entry whose log could not be read, and starts a repair if needed.
func (p *partition) failRead(e *fetchEntry, err error) {
	p.handler.replication.ReportVerified(p.Hosted, e.offset, e.offset+1, err)
	e.outcome = failedFetch(kafka.ErrKafkaStorageError)
}

// readLimit returns the most bytes to read for an entry, apart from a first batch.
func (p *partition) readLimit(e *fetchEntry, limits *fetchLimits) int {
	bytes := min(int64(e.bytesMax), limits.bytesLeft)
	if limits.follower != kafka.NoBroker {
		bytes = min(bytes, p.handler.replication.Allowance(p.Hosted, limits.follower))
	}
	return int(bytes)
}

// findAborted lists the aborted transactions that have records or a marker in the fetched range. It
// does not wait if t is nil.
func (p *partition) findAborted(t *task.Task, e *fetchEntry) error {
	found, err := p.Log.AbortedTransactions(t, nil, e.offset, e.outcome.records.NextOffset)
	e.outcome.aborted = nil
	for _, a := range found {
		e.outcome.aborted = append(e.outcome.aborted,
			wire.AbortedTransaction{ProducerID: a.ProducerID, FirstOffset: a.FirstOffset})
	}
	return err
}

// diverges reports whether the reader's log diverges from this one, and sets the outcome if so. An
// offset below the log start is out of range regardless of epochs (KAFKA-12996). Source: KIP-595,
// Fetch v12.
func (p *partition) diverges(e *fetchEntry) bool {
	if e.lastFetchedEpoch <= kafka.NoLeaderEpoch {
		return false
	}
	epoch, end := p.Log.EndOffsetForEpoch(e.lastFetchedEpoch)
	if end == kafka.NoOffset || epoch == kafka.NoLeaderEpoch || e.offset < p.Log.LogStartOffset() {
		e.outcome = failedFetch(kafka.ErrOffsetOutOfRange)
		return true
	}
	if rule := p.handler.World.Variant.Get().Match; rule != nil {
		epoch = e.lastFetchedEpoch // the reader then truncates to end, and no further
		end = rule(variant.Fetch{Offset: e.offset, LogEnd: p.Log.LogEndOffset(), EpochEnd: end})
	}
	if epoch == e.lastFetchedEpoch && end >= e.offset {
		return false
	}
	e.outcome.diverging = true
	e.outcome.divergingEpoch, e.outcome.divergingEnd = epoch, end
	return true
}
