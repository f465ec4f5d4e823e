package checker

import (
	"cmp"
	"slices"
	"sort"

	"odradek/jepsen/history"
)

// startOf returns the log start offset that an operation observed or established, or noOffset.
func startOf(op *operation) int64 {
	if op.f == history.DeleteRecords && op.outcome == succeeded && op.start == noOffset {
		return op.offset
	}
	return op.start
}

// findDeletable sets a.deletable.
func (a *analysis) findDeletable() {
	latestCalls := make([]moment, len(a.log))
	latest := moment(0)
	for i, e := range a.log {
		if e.send != nil {
			latest = max(latest, e.send.call)
		}
		latestCalls[i] = latest
	}
	highest := int64(0)
	for _, op := range a.deletes {
		bound := op.offset
		if bound == noOffset {
			bound = op.start
		}
		if bound == noOffset {
			// Deleting all records spares those that are sent afterwards.
			bound = unbounded
			i, _ := slices.BinarySearch(latestCalls, op.ret)
			if op.outcome == succeeded && i < len(a.log) {
				bound = a.log[i].offset
			}
		}
		highest = max(highest, bound)
		a.deletable = append(a.deletable, highest)
	}
}

// deletableBy returns the offset below which records may have been deleted by a moment.
func (a *analysis) deletableBy(at moment) int64 {
	if a.rules.Retention {
		return unbounded
	}
	count := sort.Search(len(a.deletes), func(i int) bool { return a.deletes[i].call > at })
	if count == 0 {
		return a.first
	}
	return max(a.first, a.deletable[count-1])
}

// findLowestReads sets a.lowestReads, if the log start offset can advance but not go back.
func (a *analysis) findLowestReads() {
	if a.rules.Stale || (!a.rules.Retention && len(a.deletes) == 0) {
		return
	}
	a.lowestReads = slices.Clone(a.reads)
	for i := len(a.reads) - 2; i >= 0; i-- {
		if later := a.lowestReads[i+1]; firstOffset(later) < firstOffset(a.reads[i]) {
			a.lowestReads[i] = later
		}
	}
}

// lowestReadAfter returns the later read that best bounds a read's unreported log start offset, or
// nil.
func (a *analysis) lowestReadAfter(read *operation) *operation {
	i := sort.Search(len(a.lowestReads), func(i int) bool { return a.reads[i].call > read.ret })
	if i == len(a.lowestReads) || read.start != noOffset {
		return nil
	}
	return a.lowestReads[i]
}

// startBound returns the offset below which records may have been deleted before a read.
func (a *analysis) startBound(read *operation) int64 {
	bound := min(lowestOf(read), a.deletableBy(read.ret))
	if later := a.lowestReadAfter(read); later != nil {
		bound = min(bound, max(a.first, firstOffset(later)))
	}
	return bound
}

// lowestOf returns the lowest offset that a read found in the log, or unbounded.
func lowestOf(read *operation) int64 {
	if read.start == noOffset {
		return firstOffset(read)
	}
	return min(read.start, firstOffset(read))
}

// startAfter is like startOf, but knows what a deletion of all records must include. In a stale
// topic, it may stop at a new leader's lagging high watermark.
func (a *analysis) startAfter(op *operation) int64 {
	deletedAll := op.f == history.DeleteRecords && op.outcome == succeeded && op.offset == noOffset
	if deletedAll && !a.rules.Stale {
		return max(op.start, a.endBefore(op.call))
	}
	return startOf(op)
}

// earliest maps a key to the first moment at which one of some sends may have been visible.
type earliest map[symbol]moment

func (m earliest) of(key symbol) moment { return cmp.Or(m[key], never) }

func (m earliest) add(key symbol, at moment) { m[key] = min(m.of(key), at) }

// visibleFrom returns the first moment at which a send's records may have been committed.
func visibleFrom(send *operation) moment {
	switch {
	case send.txn == nil:
		return send.call
	case send.txn.isAborted():
		return never
	}
	return max(send.call, send.txn.commit.call)
}

// unplacedKeys returns the keys of the copies that may be anywhere in the log. Not even a scan
// shows whether the hidden ones were appended.
func (a *analysis) unplacedKeys() (hidden, all earliest) {
	hidden = earliest{}
	all = earliest{}
	for _, send := range a.sends {
		if a.spareCopies(send) == 0 {
			continue
		}
		for _, r := range send.records {
			all.add(r.key, visibleFrom(send))
			if r.isTombstone() || a.matchedValues[r.value] {
				hidden.add(r.key, visibleFrom(send))
			}
		}
	}
	return hidden, all
}

// findSuperseded determines from when compaction may have removed each record.
func (a *analysis) findSuperseded() {
	if !a.rules.Compacted {
		return
	}
	newer, unread := a.unplacedKeys()
	withheld := a.findWithheld()
	for _, e := range slices.Backward(a.log) {
		e.superseded = 0
		e.maybeSuperseded = 0
		if e.send == nil || a.rules.Foreign {
			continue
		}
		r := e.send.records[e.index]
		if r.key != 0 && !r.isTombstone() && !e.matched {
			superseded := min(newer.of(r.key), newer.of(0))
			maybeSuperseded := min(superseded, unread.of(r.key), unread.of(0))
			if e.isCommitted() {
				e.superseded = superseded
				e.maybeSuperseded = maybeSuperseded
			} else if cmp.Or(withheld[e], never) < maybeSuperseded {
				continue // it was aborted
			}
		}
		newer.add(r.key, visibleFrom(e.send))
	}
	for _, send := range a.sends {
		if send.outcome == succeeded && send.records[0].key == 0 {
			a.doubt(`the topic is compacted, but %s has no "key"`, send)
			return
		}
	}
}

// checkStarts checks that the log start offset advances only on request, and never goes back.
func (a *analysis) checkStarts() {
	observers := slices.Concat(a.reads, a.deletes)
	observers = slices.DeleteFunc(observers, func(op *operation) bool { return a.startAfter(op) <= 0 })
	for _, op := range observers {
		i := firstAt(a.log, a.deletableBy(op.ret))
		if i < len(a.log) && a.log[i].offset < op.start && !a.log[i].lost {
			a.lose(a.log[i], about(a.log[i]).with(op),
				"%s returned the log start offset %d, which no deletion explains", op, op.start)
		}
	}
	slices.SortFunc(observers, func(x, y *operation) int { return cmp.Compare(x.ret, y.ret) })
	var highest *operation
	for _, read := range a.reads {
		for ; len(observers) > 0 && observers[0].ret < read.call; observers = observers[1:] {
			op := observers[0]
			isBinding := !a.rules.Stale || op.f == history.DeleteRecords
			if isBinding && (highest == nil || a.startAfter(op) > a.startAfter(highest)) {
				highest = op
			}
		}
		if highest == nil || (a.rules.Stale && read.f != history.Scan) {
			continue
		}
		if lowest := lowestOf(read); lowest < a.startAfter(highest) {
			a.report(DeletedRead, about().with(highest, read),
				"the log started at offset %d after %s, but %s still found offset %d",
				a.startAfter(highest), highest, read, lowest)
		}
	}
}
