package checker

import (
	"cmp"
	"slices"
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
	closed := map[*transaction]bool{}
	for _, e := range a.between(a.startBound(scan), after) {
		closed[e.txn] = true
	}
	for _, send := range a.txnSends {
		ended := cmp.Or(a.passed[send.txn], never)
		if scan.stable == noOffset { // otherwise the marker may follow the response to EndTxn
			ended = min(ended, send.txn.ended)
		}
		switch {
		case send.call > scan.ret || ended < scan.call || closed[send.txn]:
		case a.spareCopies(send) > 0 || a.copies[send] > 0:
			first = min(first, max(after, a.endBefore(send.call)))
		case send.offset >= after:
			first = min(first, send.offset)
		}
	}
	return first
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
