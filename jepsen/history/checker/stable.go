package checker

import (
	"cmp"
	"slices"

	"odradek/jepsen/history"
)

// stableOf returns the lowest offset at which an open transaction may have stopped a scan.
func (a *analysis) stableOf(scan *operation) int64 {
	if !scan.readCommitted || (scan.stable != noOffset && scan.stable == scan.end) {
		return unbounded
	}
	if a.stoppedAtTransaction(scan) {
		return scan.stable
	}
	stable, known := a.stables[scan]
	if known {
		return stable
	}
	stable = min(a.firstOpen(scan), a.firstOpenForeign(scan))
	if scan.stable != noOffset {
		// The reported offset hides an older record only if a transaction can explain it.
		stable = max(scan.stable, min(stable, a.endBefore(scan.call)))
	}
	a.stables[scan] = stable
	return stable
}

// stoppedAtTransaction reports whether a scan's reported last stable offset holds a record of a
// transaction that no read had passed. That usual case needs no pass over the sends.
func (a *analysis) stoppedAtTransaction(scan *operation) bool {
	at := a.between(max(scan.stable, 0), scan.stable+1)
	return len(at) > 0 && at[0].txn != nil && cmp.Or(a.passed[at[0].txn], never) > scan.ret
}

// firstOpen returns the lowest offset at which a transaction of the history may have been open.
func (a *analysis) firstOpen(scan *operation) int64 {
	if len(a.txnSends) == 0 {
		return unbounded
	}
	first := unbounded
	after := afterRecords(scan)
	open := map[*operation]bool{}
	closed := map[*transaction]bool{}
	for _, e := range a.between(a.startBound(scan), after) {
		closed[e.txn] = true
	}
	for _, send := range a.txnSends {
		ended := cmp.Or(a.passed[send.txn], never)
		if scan.stable == noOffset { // otherwise the marker may follow the response to EndTxn
			ended = min(ended, send.txn.ended)
		}
		if send.call > scan.ret || ended < scan.call || closed[send.txn] {
			continue
		}
		open[send] = true
		if a.spareCopies(send) > 0 {
			first = min(first, a.firstHidingPlace(send, scan))
		}
	}
	for _, e := range a.between(after, first) {
		if open[e.send] {
			return e.offset
		}
	}
	return first
}

// firstHidingPlace returns the lowest offset at which an unread copy of a transactional batch may
// have stopped a scan. The copy needs free offsets, where no other read would have met it.
func (a *analysis) firstHidingPlace(send, scan *operation) int64 {
	offset := a.firstGap(send, max(afterRecords(scan), a.endBefore(send.call)))
	for previous := noOffset; offset != previous; {
		previous = offset
		for _, read := range a.reads {
			for a.rulesOut(read, send, scan, offset) {
				offset = a.firstGap(send, nextReturned(read, offset))
			}
		}
	}
	return offset
}

// rulesOut reports whether a read proves that no copy of a transactional batch was at an offset,
// and still open, during a scan.
func (a *analysis) rulesOut(read, send, scan *operation, offset int64) bool {
	if offset >= afterRecords(read) || offset < a.startBound(read) {
		return false
	}
	isEarlier := read.ret < scan.call
	if read.readCommitted && isEarlier {
		return true // the open transaction would have stopped that read too
	}
	from := firstOffset(read)
	if read.f == history.Scan || read.offset != noOffset {
		from = read.offset
	}
	mayOmit := (a.rules.Compacted && !isEarlier) || (read.readCommitted && !send.txn.isCommitted())
	return offset >= from && !mayOmit && !returnedOffset(read, offset)
}

// nextReturned returns the first offset above one in a read's range at which the read has a record,
// or the end of the range.
func nextReturned(read *operation, offset int64) int64 {
	i, _ := slices.BinarySearchFunc(read.records, offset+1, compareOffset)
	if i == len(read.records) {
		return afterRecords(read)
	}
	return max(offset+1, read.records[i].offset) // the records may be out of order
}

// firstGap returns the lowest offset, at or above from, at which the log has room for a batch.
func (a *analysis) firstGap(send *operation, from int64) int64 {
	for _, e := range a.log[firstAt(a.log, from):] {
		if e.offset >= from+int64(len(send.records)) {
			break
		}
		if !e.matched { // a matched entry may be part of the batch
			from = e.offset + 1
		}
	}
	return from
}

// firstOpenForeign is like firstOpen, for the producers outside the history.
func (a *analysis) firstOpenForeign(scan *operation) int64 {
	first := afterRecords(scan)
	if !a.rules.Foreign && first >= a.first {
		return unbounded
	}
	for _, e := range a.between(first, a.endBefore(scan.ret)) {
		wasRead := e.committedReader != nil && e.committedReader.ret < scan.call
		if wasRead || (e.offset == first && !e.foreign) {
			first = e.offset + 1
		}
	}
	if !a.rules.Foreign && first >= a.first {
		return unbounded
	}
	return first
}

// findPassed sets a.passed. A read proves nothing about a record that may have been deleted,
// because a replica that lacks the record does not know its transaction.
func (a *analysis) findPassed() {
	reached := int64(0)
	for _, read := range a.committedReads() {
		if len(read.records) == 0 {
			continue
		}
		from := max(a.startBound(read), min(reached, read.records[0].offset))
		for _, e := range a.between(from, afterRecords(read)) {
			a.passed[e.txn] = cmp.Or(a.passed[e.txn], read.ret)
		}
		reached = max(reached, afterRecords(read))
	}
}

// findWithheld returns when a read_committed read first omitted each record whose transaction has
// an unknown outcome. The record was aborted, unless compaction had removed it.
func (a *analysis) findWithheld() map[*entry]moment {
	withheld := map[*entry]moment{}
	for _, read := range a.committedReads() {
		c := a.readClaim(read)
		for _, e := range a.between(c.from, c.to) {
			if !e.txn.isCommitted() && !e.txn.isAborted() {
				withheld[e] = cmp.Or(withheld[e], read.ret)
			}
		}
	}
	return withheld
}

// committedReads returns the reads that transactions can affect, in the order of their returns.
func (a *analysis) committedReads() (reads []*operation) {
	for _, read := range a.reads {
		if read.readCommitted && len(a.txnSends) > 0 {
			reads = append(reads, read)
		}
	}
	slices.SortFunc(reads, func(x, y *operation) int { return cmp.Compare(x.ret, y.ret) })
	return reads
}
