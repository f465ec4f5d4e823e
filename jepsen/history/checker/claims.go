package checker

import (
	"cmp"
	"slices"

	"odradek/jepsen/history"
)

// claim is what an append or a read says about the end of the log at the instant of its effect: it
// was at most limit before, and at least reach afterwards.
//
//	                              limit       reach
//	append of offsets 4 and 5     4           6
//	read of the end offset 6      6           6
//	poll that returned 4 and 5    unbounded   6
//	deletion below offset 6       unbounded   6
//
// So x must take effect before y if x.limit < y.reach.
type claim struct {
	// op is nil for the append of a foreign record.
	op *operation
	// appended is empty for a read or a deletion.
	appended     []*entry
	limit, reach int64
	// A read covered the offsets [from, to).
	from, to  int64
	call, ret moment
}

func (c *claim) isAppend() bool { return len(c.appended) > 0 }

// position sorts the claims of a legal history so that none comes before one that it must follow.
func (c *claim) position() int64 {
	if c.isAppend() {
		return c.limit + 1
	}
	return c.reach
}

func (a *analysis) buildClaims() {
	a.claims = make([]claim, 0, len(a.sends)+len(a.reads))
	for first := 0; first < len(a.log); {
		next := first + 1
		for next < len(a.log) && continuesBatch(a.log[next-1], a.log[next]) {
			next++
		}
		a.claims = append(a.claims, appendClaim(a.log[first:next]))
		first = next
	}
	for _, read := range a.reads {
		if a.expired() {
			break
		}
		a.claims = append(a.claims, a.readClaim(read))
	}
	for _, op := range a.deletes {
		if op.outcome == succeeded {
			a.claims = append(a.claims, a.readClaim(op))
		}
	}
	slices.SortFunc(a.claims, func(x, y claim) int {
		if order := cmp.Compare(x.position(), y.position()); order != 0 {
			return order
		}
		return cmp.Or(cmp.Compare(len(y.appended), len(x.appended)), cmp.Compare(x.call, y.call))
	})
}

func continuesBatch(e, next *entry) bool {
	if e.send == nil || e.matched || next.matched {
		return false
	}
	return next.send == e.send && next.index == e.index+1 && next.offset == e.offset+1
}

func appendClaim(batch []*entry) claim {
	first := batch[0]
	c := claim{op: first.send, appended: batch, limit: first.offset, ret: never}
	c.reach = batch[len(batch)-1].offset + 1
	if first.send != nil {
		c.call = first.send.call
	}
	if first.acknowledged {
		c.ret = first.send.ret
	}
	return c
}

func (a *analysis) readClaim(read *operation) claim {
	c := claim{op: read, call: read.call, ret: read.ret, limit: unbounded, reach: reachOf(read)}
	isScan := read.f == history.Scan
	if read.end != noOffset && (isScan || !a.rules.Stale) {
		c.limit = read.end
	}
	c.from = firstOffset(read)
	c.to = afterRecords(read)
	if isScan || read.offset != noOffset {
		c.from = max(read.offset, a.startBound(read))
	}
	if !isScan {
		return c
	}
	stable := a.stableOf(read)
	if read.end != noOffset {
		c.to = max(c.to, min(read.end, stable))
		return c
	}
	// The log ended before the first batch that the scan would have had to return.
	for _, e := range a.log[firstAt(a.log, max(c.from, c.to)):] {
		if e.offset >= stable {
			break
		}
		if !a.mayOmit(read, e) {
			c.limit = max(c.reach, batchClaim(e).limit)
			break
		}
	}
	return c
}

// firstOffset returns the offset of the first record of a read, or unbounded.
func firstOffset(read *operation) int64 {
	if len(read.records) == 0 {
		return unbounded
	}
	return read.records[0].offset
}

// afterRecords returns the offset after the last record of a read, or 0.
func afterRecords(read *operation) int64 {
	if len(read.records) == 0 {
		return 0
	}
	return read.records[len(read.records)-1].offset + 1
}

func reachOf(read *operation) int64 {
	return max(afterRecords(read), startOf(read), read.end)
}

// mayOmit reports whether a read may leave out a record within the range that it covers.
func (a *analysis) mayOmit(read *operation, e *entry) bool {
	if read.readCommitted && !e.isCommitted() {
		return true
	}
	if read == a.finalScan {
		return e.superseded < read.ret // it would have revealed any other newer record
	}
	return e.maybeSuperseded < read.ret
}
