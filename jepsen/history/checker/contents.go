package checker

import (
	"cmp"
	"iter"
	"slices"

	"odradek/jepsen/history"
)

// omissions yields the entries in [from, to) that a read did not return. Its records are sorted.
func (a *analysis) omissions(read *operation, from, to int64) iter.Seq[*entry] {
	return func(yield func(*entry) bool) {
		records := read.records
		for _, e := range a.log[firstAt(a.log, from):] {
			if e.offset >= to {
				return
			}
			for len(records) > 0 && records[0].offset < e.offset {
				records = records[1:]
			}
			returned := len(records) > 0 && records[0] == record{offset: e.offset, value: e.value}
			if !returned && !yield(e) {
				return
			}
		}
	}
}

// disorder returns the index of the first record that does not follow its predecessor, or -1.
func disorder(read *operation) int {
	next := read.offset
	for i, r := range read.records {
		if r.offset < next {
			return i
		}
		next = r.offset + 1
	}
	return -1
}

// lose reports a lost record. The other checks then ignore it, so that one loss has one name.
func (a *analysis) lose(e *entry, proof evidence, format string, args ...any) {
	e.lost = true
	format = "%s, but " + format
	args = slices.Insert(args, 0, any(e))
	if e.txn != nil && e.txn.reader != nil && e.committedReader == nil {
		format += "; its transaction is torn, because %s returned another part of it"
		args = append(args, e.txn.reader)
	}
	a.report(LostWrite, proof, format, args...)
}

// checkFinalScan finds the records that the final scan lacks, and that were never read again.
func (a *analysis) checkFinalScan() {
	scan := a.finalScan
	if scan == nil || disorder(scan) >= 0 {
		return
	}
	c := a.readClaim(scan)
	for e := range a.omissions(scan, scan.offset, unbounded) {
		isDue := e.known() < scan.call
		isCutOff := scan.end != noOffset && e.offset >= scan.end
		switch {
		case e.lastRead > scan.call:
		case e.offset >= c.to && !isDue:
		case !isCutOff && (e.offset < c.from || a.mayOmit(scan, e)):
			e.exempt = true
		case e.offset < c.to || e.offset >= c.limit:
			a.lose(e, about(e).with(scan).withDeadline(e, scan), "it is missing from %s", scan)
		}
	}
}

// checkOffsets finds offsets that held two records.
func (a *analysis) checkOffsets() {
	for i, e := range a.log {
		if e.offset < a.first && !e.foreign {
			a.report(InconsistentOffsets, about(e), "%s, but the history starts at offset %d", e, a.first)
		}
		if i == 0 || a.log[i-1].offset != e.offset {
			continue
		}
		other := a.log[i-1]
		a.report(InconsistentOffsets, about(other, e), "%s, but %s", other, e)
		if e.lastRead != 0 {
			e, other = other, e
		}
		if e.acknowledged && !e.lost && e.lastRead == 0 && other.lastRead != 0 {
			a.lose(e, about(e, other), "it was never read, and %s", other)
		}
	}
}

// checkReads checks each read on its own, and against the log.
func (a *analysis) checkReads() {
	for i := range a.claims {
		c := &a.claims[i]
		if c.isAppend() || a.expired() || !a.checkResponse(c.op) {
			continue
		}
		for e := range a.omissions(c.op, c.from, c.to) {
			if a.mayOmit(c.op, e) {
				e.exempt = true
			} else if !e.lost && !returnedOffset(c.op, e.offset) {
				a.reportSkip(c.op, e)
				break
			}
		}
	}
}

func (a *analysis) reportSkip(read *operation, e *entry) {
	later := a.lowestReadAfter(read)
	if later != nil && e.offset < min(firstOffset(read), a.deletableBy(read.ret)) {
		a.report(PollSkip, about(e).with(read, later),
			"%s, but %s skipped it; it was not deleted, because %s still found offset %d",
			e, read, later, firstOffset(later))
		return
	}
	a.report(PollSkip, about(e).with(read), "%s, but %s skipped it", e, read)
}

func returnedOffset(read *operation, offset int64) bool {
	_, found := slices.BinarySearchFunc(read.records, offset, compareOffset)
	return found
}

// checkResponse reports whether a response is consistent in itself.
func (a *analysis) checkResponse(read *operation) bool {
	hasStable := read.f == history.Scan && read.readCommitted && read.stable != noOffset
	switch i := disorder(read); {
	case i == 0:
		a.report(NonmonotonicPoll, about().with(read), "%s was at offset %d, but returned offset %d",
			read, read.offset, read.records[0].offset)
	case i > 0:
		a.report(NonmonotonicPoll, about().with(read), "%s returned offset %d after offset %d",
			read, read.records[i].offset, read.records[i-1].offset)
	case read.end != noOffset && afterRecords(read) > read.end:
		a.report(InvalidBounds, about().with(read), "%s returned offset %d, but the end offset %d",
			read, afterRecords(read)-1, read.end)
	case read.end != noOffset && read.start > read.end:
		a.report(InvalidBounds, about().with(read),
			"%s returned the log start offset %d, above the end offset %d", read, read.start, read.end)
	case hasStable && afterRecords(read) > read.stable:
		a.report(InvalidBounds, about().with(read),
			"%s returned offset %d, but the last stable offset %d", read, afterRecords(read)-1, read.stable)
	case hasStable && read.end != noOffset && read.stable > read.end:
		a.report(InvalidBounds, about().with(read),
			"%s returned the last stable offset %d, above the end offset %d", read, read.stable, read.end)
	case read.f == history.DeleteRecords && startOf(read) < read.offset:
		a.report(InvalidBounds, about().with(read),
			"%s returned the log start offset %d, below the requested %d", read, read.start, read.offset)
	default:
		return true
	}
	return false
}

// checkConsumed finds the records that all consumers passed over.
func (a *analysis) checkConsumed() {
	if !a.rules.Consumed {
		return
	}
	var highest *entry
	for _, e := range slices.Backward(a.log) {
		if highest == nil && e.lastRead != 0 {
			highest = e
		}
		if highest == nil || e.lastRead != 0 || e.lost {
			continue
		}
		read := highest.witness
		if e.isCommitted() && !a.mayOmit(read, e) && e.offset >= a.deletableBy(never) {
			a.lose(e, about(e).with(read), "no consumer read it, although %s reached offset %d",
				read, highest.offset)
		}
	}
}

// finalScanCovers reports whether the final scan must contain an acknowledged batch, at whichever
// offset it is.
func (a *analysis) finalScanCovers(send *operation) bool {
	scan := a.finalScan
	if scan == nil || scan.call < send.ret || scan.offset > a.first || a.rules.Compacted {
		return false
	}
	isWhole := scan.start != noOffset && scan.start <= a.first
	if !isWhole && (a.rules.Retention || len(a.deletes) > 0) {
		return false
	}
	return !scan.readCommitted || (send.txn.isCommitted() && a.stableOf(scan) == unbounded)
}

// accountForRecords determines what became of each acknowledged record.
func (a *analysis) accountForRecords() {
	var unconfirmed *operation
	unreadFrom := int64(0)
	for _, read := range a.reads {
		unreadFrom = max(unreadFrom, afterRecords(read))
	}
	isDeleted := a.deletion != nil && a.deletion.outcome == succeeded
	count := func(e *entry) {
		a.records.Acknowledged++
		switch {
		case e.lost:
			a.records.Lost++
		case e.lastRead != 0:
			a.records.Read++
			if !isDeleted && a.isExposed(e) {
				a.firstExposed = cmp.Or(a.firstExposed, e)
			}
		case !e.txn.isCommitted():
			a.records.Uncommitted++
		case e.exempt || isDeleted || (e.offset != noOffset && e.offset < a.highestStart):
			a.records.Removed++
		case e.offset >= unreadFrom:
			a.records.Unconfirmed++
			a.records.Tail++
			a.firstUnread = cmp.Or(a.firstUnread, e)
		default:
			a.records.Unconfirmed++
			unconfirmed = firstToReturn(unconfirmed, e.send)
		}
	}
	counted := map[*operation]int{}
	for _, e := range a.log {
		if e.matched && a.matchedValues[e.value] {
			a.records.Ambiguous++
		}
		if e.send == nil || e.matched || !a.isAcknowledged(e.send) {
			continue
		}
		if e.send.offset == noOffset && counted[e.send] < len(e.send.records) {
			counted[e.send]++
			count(e)
		} else if e.acknowledged {
			count(e)
		}
	}
	for _, send := range a.sends {
		if copies := send.attempts - a.spareCopies(send); copies > 1 && send.outcome != failed {
			a.records.Retried += int(copies-1) * len(send.records)
		}
		if a.isAcknowledged(send) && send.offset == noOffset && counted[send] == 0 {
			for i := range send.records {
				count(a.unplaced(send, i))
			}
		}
	}
	if unconfirmed == nil {
		return
	}
	remedy := "end the history by reading the whole partition"
	if unconfirmed.offset == noOffset && a.finalScan != nil {
		remedy = "record the offset of each send"
	}
	a.doubt("no read confirms %s, starting with %s; %s",
		plural(a.records.Unconfirmed-a.records.Tail, "acknowledged record"), unconfirmed, remedy)
}

// isExposed reports whether a record should still exist, but no read has looked for it since the
// last fault began.
func (a *analysis) isExposed(e *entry) bool {
	scan := a.finalScan
	isScanned := scan != nil && scan.call > a.lastFault && e.offset >= scan.offset
	return !e.survived && !isScanned && e.txn.isCommitted() && !e.exempt && e.offset >= a.highestStart
}

// unplaced returns an entry for an acknowledged record whose offset is unknown, and reports it if
// it is lost.
func (a *analysis) unplaced(send *operation, index int) *entry {
	e := &entry{
		offset: noOffset, value: send.records[index].value, send: send, txn: send.txn,
		acknowledged: true,
	}
	if !a.matchedValues[e.value] && a.finalScanCovers(send) {
		e.lost = true
		a.report(LostWrite, about(e).with(a.finalScan),
			"%s was acknowledged to %s, but it is missing from %s", a.quote(e.value), send, a.finalScan)
	}
	return e
}
