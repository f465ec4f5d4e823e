package checker

import (
	"cmp"
	"slices"
	"sort"
)

// entry is a record that was at an offset, according to an acknowledgement or a read.
type entry struct {
	offset int64
	// send appended the record, as its record number index. It is nil if no send can have.
	send *operation
	txn  *transaction
	// witness is the first read to return the record, or else another record of its batch.
	witness *operation
	// committedReader is the first read_committed read to return the record.
	committedReader *operation
	value           symbol
	index           int32
	// lastRead is the latest return of a read of the record, or 0.
	lastRead moment
	// survived is set if a read that began after the last fault returned the record.
	survived bool
	// superseded is when compaction became free to remove the record. maybeSuperseded also counts
	// the sends that no read revealed.
	superseded, maybeSuperseded moment
	acknowledged                bool
	// foreign is set if the record's writer is outside the history.
	foreign bool
	// matched is set if several sends of the value could have appended the record, and anyTxn if
	// they belong to different transactions.
	matched, anyTxn bool
	// lost is set once the record is reported as lost, and excused if a read legally omitted it.
	lost, exempt bool
}

// known returns the moment by which the record had certainly been appended.
func (e *entry) known() moment {
	at := never
	if e.acknowledged {
		at = e.send.ret
	}
	if e.witness != nil {
		at = min(at, e.witness.ret)
	}
	return at
}

// slot identifies what a read returned.
type slot struct {
	offset int64
	value  symbol
}

// origin is a record of a send that may explain entries without an acknowledgement.
type origin struct {
	send  *operation
	index int32
	// used counts the entries that match assigned to it.
	used int32
}

// origins holds the sends of one value.
type origins struct {
	// visible and aborted may have appended an unacknowledged copy. They are in the order of calls.
	visible, aborted []origin
	// txn is the transaction of all of them, unless anyTxn is set.
	txn    *transaction
	anyTxn bool
	// rejected is a send that failed, and placed is an entry that has a send.
	rejected *operation
	placed   *entry
}

// inferredMax limits the unread records that are placed because of another record of their batch.
const inferredMax = 2_000_000

// placer reconstructs a log.
type placer struct {
	*analysis
	slots    map[slot]*entry
	byValue  map[symbol]*origins
	inferred int
}

// place sets a.log, and reports the records that no send explains.
func (a *analysis) place() {
	p := placer{analysis: a, slots: make(map[slot]*entry, len(a.sends))}
	for _, send := range a.sends {
		if a.isAcknowledged(send) && send.offset != noOffset {
			p.placeBatch(send, send.offset, nil)
		}
	}
	unexplained := p.placeReads()
	p.findOrigins(unexplained)
	for _, e := range unexplained {
		p.identify(e)
	}
	sortEntries(a.log)
	if a.guessing {
		p.guess()
	} else {
		p.match()
	}
	for _, e := range a.log {
		if o := p.byValue[e.value]; o != nil && o.placed == nil && e.send != nil {
			o.placed = e
		}
	}
	a.findDeletable()
	for _, e := range unexplained {
		if e.send == nil {
			p.reportUnexplained(e)
		}
	}
	a.log = slices.DeleteFunc(a.log, func(e *entry) bool { return e.send == nil && !e.foreign })
	a.included = a.deadlines()
	a.findPassed()
	a.placeAcknowledgements()
	a.included = a.deadlines() // the new acknowledgements can advance them
	clear(a.stables)
}

func sortEntries(entries []*entry) {
	slices.SortStableFunc(entries, func(a, b *entry) int { return cmp.Compare(a.offset, b.offset) })
}

// firstAt returns the index of the first entry at or above an offset.
func firstAt(log []*entry, offset int64) int {
	return sort.Search(len(log), func(i int) bool { return log[i].offset >= offset })
}

// between returns the entries in [from, to).
func (a *analysis) between(from, to int64) []*entry {
	rest := a.log[firstAt(a.log, from):]
	return rest[:firstAt(rest, to)]
}

func (p *placer) newEntry(at slot) *entry {
	e := &entry{offset: at.offset, value: at.value, superseded: never, maybeSuperseded: never}
	p.log = append(p.log, e)
	p.slots[at] = e
	return e
}

// placeBatch places a copy of a batch that a read revealed or, without one, that was acknowledged.
func (p *placer) placeBatch(send *operation, base int64, witness *operation) {
	for i, r := range send.records {
		at := slot{base + int64(i), r.value}
		e := p.slots[at]
		if e == nil || e.send != nil {
			e = p.newEntry(at)
			e.witness = witness
		}
		e.send = send
		e.index = int32(i)
		e.txn = send.txn
		e.acknowledged = witness == nil
	}
}

// placeReads returns the entries that no acknowledgement explains, sorted by offset.
func (p *placer) placeReads() (unexplained []*entry) {
	for _, read := range p.reads {
		for _, r := range read.records {
			at := slot{r.offset, r.value}
			e := p.slots[at]
			if e == nil {
				e = p.newEntry(at)
				e.foreign = e.offset < p.first
				if !e.foreign {
					unexplained = append(unexplained, e)
				}
			}
			e.lastRead = max(e.lastRead, read.ret)
			e.survived = e.survived || read.call > p.lastFault
			e.witness = firstToReturn(e.witness, read)
			if read.readCommitted {
				e.committedReader = firstToReturn(e.committedReader, read)
			}
		}
	}
	sortEntries(unexplained)
	return unexplained
}

func firstToReturn(best, other *operation) *operation {
	if best == nil || other.ret < best.ret {
		return other
	}
	return best
}

func (p *placer) findOrigins(unexplained []*entry) {
	p.byValue = map[symbol]*origins{}
	for _, e := range unexplained {
		p.byValue[e.value] = &origins{}
	}
	for _, send := range p.sends {
		for i, r := range send.records {
			switch o := p.byValue[r.value]; {
			case o == nil:
			case send.outcome == failed:
				o.rejected = send
			case p.spareCopies(send) > 0:
				o.add(origin{send: send, index: int32(i)})
			}
		}
	}
}

func (o *origins) add(candidate origin) {
	txn := candidate.send.txn
	if len(o.visible)+len(o.aborted) > 0 && txn != o.txn {
		o.anyTxn = true
	}
	o.txn = txn
	if txn.isAborted() {
		o.aborted = append(o.aborted, candidate)
	} else {
		o.visible = append(o.visible, candidate)
	}
}

// spareCopies returns how many more copies of a batch the log may hold than have been identified.
func (a *analysis) spareCopies(send *operation) int32 {
	if send.outcome == failed {
		return 0
	}
	spare := send.attempts - a.copies[send]
	if a.isAcknowledged(send) && send.offset != noOffset {
		spare--
	}
	return spare
}

// identify places the whole batch of an entry that only one send can explain.
func (p *placer) identify(e *entry) {
	o := p.byValue[e.value]
	if e.send != nil || len(o.visible)+len(o.aborted) != 1 || p.inferred > inferredMax {
		return
	}
	only := slices.Concat(o.visible, o.aborted)[0]
	if p.spareCopies(only.send) > 0 {
		p.placeCopy(only.send, e.offset-int64(only.index), e.witness)
	}
}

// placeCopy places a batch of which a read revealed a record.
func (p *placer) placeCopy(send *operation, base int64, witness *operation) {
	before := len(p.log)
	p.copies[send]++
	p.placeBatch(send, base, witness)
	p.inferred += len(p.log) - before
	if p.inferred > inferredMax {
		p.doubt("too many batches were read only in part")
	}
}

// match gives each remaining entry the earliest unused send of its value. A send that is early
// enough for one offset is early enough for all higher ones, so no other assignment does better.
// Aborted sends are used first where they may be, because they explain no read_committed read.
func (p *placer) match() {
	deadlines := p.deadlines()
	for i, e := range p.log {
		if e.send != nil || e.foreign {
			continue
		}
		o := p.byValue[e.value]
		chosen := p.firstUnused(&o.visible)
		if aborted := p.firstUnused(&o.aborted); aborted != nil {
			fits := e.committedReader == nil && aborted.send.call < deadlines[i]
			if fits || chosen == nil {
				chosen = aborted
			}
		}
		if chosen == nil {
			continue
		}
		chosen.used++
		e.send = chosen.send
		e.index = chosen.index
		e.matched = true
		p.matchedValues[e.value] = true
		isAbortedRead := e.send.txn.isAborted() && e.committedReader != nil
		e.anyTxn = o.anyTxn && !isAbortedRead
		if !e.anyTxn {
			e.txn = e.send.txn
		}
	}
}

func (p *placer) firstUnused(queue *[]origin) *origin {
	for len(*queue) > 0 {
		if head := &(*queue)[0]; head.used < p.spareCopies(head.send) {
			return head
		}
		*queue = (*queue)[1:]
	}
	return nil
}

// deadlines returns, for each entry, the first moment at which the log was known to include it.
func (a *analysis) deadlines() []moment {
	deadlines := make([]moment, len(a.log))
	for i, e := range a.log {
		deadlines[i] = e.known()
	}
	for _, read := range a.reads {
		if i := firstAt(a.log, reachOf(read)) - 1; i >= 0 {
			deadlines[i] = min(deadlines[i], read.ret)
		}
	}
	for i := len(deadlines) - 2; i >= 0; i-- {
		deadlines[i] = min(deadlines[i], deadlines[i+1])
	}
	return deadlines
}

// endBefore returns an end offset that the log had certainly reached before a moment.
func (a *analysis) endBefore(at moment) int64 {
	count, _ := slices.BinarySearch(a.included, at)
	if count == 0 {
		return 0
	}
	return a.log[count-1].offset + 1
}

func (p *placer) reportUnexplained(e *entry) {
	switch o := p.byValue[e.value]; {
	case o.placed != nil && p.mayExpireProducer(o.placed, e):
		e.send = o.placed.send
		e.index = o.placed.index
		e.txn = o.placed.txn
		e.matched = true
	case o.rejected != nil:
		p.report(AbortedRead, about(e).with(o.rejected), "%s, but %s failed", e, o.rejected)
	case o.placed != nil:
		p.report(Duplicate, about(o.placed, e),
			"%s, and %s: the log has more copies than were sent", o.placed, e)
	case p.rules.Foreign && len(o.visible)+len(o.aborted) == 0:
		e.foreign = true
	default:
		p.report(PhantomRead, about(e), "%s, but no client sent that value to this partition", e)
	}
}

// mayExpireProducer reports whether the lower of two records of x's idempotent producer may have
// been deleted from a replicated log before the other was appended. A new leader then has no state
// for the producer, and may append a retry again, as Apache Kafka does.
func (a *analysis) mayExpireProducer(x, y *entry) bool {
	if x.send.producer == 0 || !a.rules.Stale {
		return false
	}
	if x.offset > y.offset {
		x, y = y, x
	}
	return x.offset < min(a.highestStart, a.deletableBy(y.known()))
}

// placeAcknowledgements attributes each acknowledgement without an offset to the first copy of its
// batch, unless there may be an earlier copy that no client read.
func (a *analysis) placeAcknowledgements() {
	bases := map[*operation]int64{}
	for _, e := range a.log {
		if e.send == nil || e.matched || e.send.offset != noOffset || !a.isAcknowledged(e.send) {
			continue
		}
		base := e.offset - int64(e.index)
		if _, seen := bases[e.send]; !seen {
			bases[e.send] = base
		}
		allKnown := a.spareCopies(e.send) == 0 || a.finalScanCovers(e.send)
		e.acknowledged = allKnown && bases[e.send] == base
	}
}
