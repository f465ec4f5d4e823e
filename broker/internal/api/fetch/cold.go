package fetch

import (
	"errors"
	"time"

	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

// An entry is cold if its read would block. Its leg then continues in a task, which reads the entry
// again, waits for whatever it needs, and verifies the records; see verify.go.

// coldReason is why a read would block.
type coldReason uint8

const (
	notCold coldReason = iota
	// needsDisk means that the records or their index entries are not in the page cache.
	needsDisk
	// needsCheck means that the records are cached but must be verified, or that a header is corrupt.
	needsCheck
	// needsDescriptor means that the file cannot be opened now, or that the response may not keep it
	// open; see copy.go.
	needsDescriptor
	// needsTransactionIndex means that the aborted transactions cannot be listed from memory.
	needsTransactionIndex
	// needsSalvage means that a peer repairs its replica, and may need the files of an offline or
	// stray log; see repair.go.
	needsSalvage
)

// readCold reads the leg's cold entries, and finishes the leg.
func (leg *fetchLeg) readCold(t *task.Task) {
	left := leg.limits
	budget := leg.newCopyBudget()
	checked := checkedBuffer{leg: leg}
	entries := leg.unsettled()
	for n, i := range entries {
		e := &leg.fetch.entries[i]
		switch {
		case e.outcome.cold == notCold:
		case budget.skips(leg, entries[n:]):
			e.outcome.drop()
			e.outcome.cold = notCold
			e.outcome.complete = true
		default:
			leg.readColdEntry(t, e, left, leg.mayBeFirst(&left), &checked)
			budget.left -= int64(len(e.outcome.copied))
		}
		left.bytesLeft -= e.outcome.bytes()
		inTask{t}.paceRead(&e.outcome)
	}
	checked.release()
	leg.finish()
}

func (leg *fetchLeg) readColdEntry(t *task.Task, e *fetchEntry, limits fetchLimits, atLeastOne bool,
	checked *checkedBuffer) {
	e.outcome.drop()
	switch p := leg.partitionOf(e); {
	case p == nil:
		e.outcome = failedFetch(leg.handler.partitions.AbsentCode(e.id))
	case p.Dir.IsUnresponsive(): // waiting would hold up the request's other partitions
		e.outcome = failedFetch(kafka.ErrKafkaStorageError)
	case e.outcome.cold == needsSalvage:
		p.readForRepair(t, e, limits)
	default:
		p.readVerified(t, e, limits, atLeastOne, checked)
	}
	e.outcome.cold = notCold
}

// readVerified reads and verifies the records of a validated entry. checked is used only for a
// consumer.
func (p *partition) readVerified(t *task.Task, e *fetchEntry, limits fetchLimits, atLeastOne bool,
	checked *checkedBuffer) {
	upTo := limits.end(p)
	// The earlier, non-blocking read stored these offsets. Update them to match the records read now.
	e.outcome.highWatermark, e.outcome.lastStableOffset = p.HighWatermark(), p.LastStableOffset()
	e.outcome.mark = limits.mark(p)
	records, err := p.readRecords(t, e, &limits, upTo, atLeastOne, checked)
	if err == nil && limits.committed && records.Length > 0 {
		err = p.findAborted(t, e)
		if err == nil && e.offset < p.Log.LocalStartOffset() {
			err = log.ErrInterrupted // the transaction index was deleted with its segment
		}
	}
	if err != nil || !p.serves(&limits) {
		e.outcome.drop()
	}
	switch {
	case !p.serves(&limits):
		e.outcome = failedFetch(kafka.ErrNotLeaderOrFollower)
	case errors.Is(err, log.ErrInterrupted):
		t.Sleep(time.Millisecond) // the records may have been compacted or deleted
		p.readVerified(t, e, limits, atLeastOne, checked)
	case errors.Is(err, log.ErrOffloaded):
		e.outcome.complete = true // the next fetch reads from remote storage
	case errors.Is(err, log.ErrOutOfRange):
		e.outcome = failedFetch(kafka.ErrOffsetOutOfRange)
	case err != nil:
		p.failRead(e, err)
	default:
		p.handler.replication.RecordSent(p.Hosted, limits.follower, records.Length)
		e.outcome.setRecords(records, upTo, e.bytesMax, limits)
	}
}

// readRecords verifies an entry's records, and puts them in its outcome, ready to be sent. Another
// broker would store them, so for that it also compares the digests.
func (p *partition) readRecords(t *task.Task, e *fetchEntry, limits *fetchLimits, upTo kafka.Offset,
	atLeastOne bool, checked *checkedBuffer) (records log.Range, err error) {
	replication := p.handler.replication
	bytesMax := p.readLimit(e, limits)
	var bytes []byte
	switch {
	case limits.salvages:
		records, err = replication.ReadForRepair(t, p.Hosted, e.offset, upTo, bytesMax, atLeastOne)
	case limits.repairs || limits.follower != kafka.NoBroker:
		records, err = replication.ReadVerified(t, p.Hosted, e.offset, upTo, bytesMax, atLeastOne)
	default:
		records, bytes, err = replication.ReadChecked(t, p.Hosted, e.offset, upTo, bytesMax, atLeastOne,
			checked.reserve)
	}
	if err != nil || records.Length == 0 {
		return records, err
	}
	if bytes == nil {
		return p.loadRecords(t, e, records)
	}
	p.handler.World.Trace.Sometimes("a fetch sends the bytes that it has checked", true)
	records.File = nil
	e.outcome.records = records
	e.outcome.buffered = bytes
	return records, nil
}
