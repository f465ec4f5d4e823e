package checker

import (
	"cmp"
	"slices"
)

const (
	// candidatesMax limits the sends that are compared for one record.
	candidatesMax = 16
	// guessStepsMax limits the work for one partition.
	guessStepsMax = 100_000_000
)

// disambiguated returns an analysis in which each record has one send, or else a.
//
// If several sends could have appended a record, match assumes only what holds for all of them.
// That can prove an anomaly, but not a pass. A pass needs one assignment of whole batches that
// satisfies every check. If the guess does not, another might, so its anomalies prove nothing.
func (a *analysis) disambiguated() *analysis {
	if a.records.Ambiguous == 0 || len(a.examples) > 0 || a.expired() || a.mayHideCycle() {
		return a
	}
	guess := a.newAnalysis(a.partition, assumptions{lenient: a.lenient, guessing: true})
	guess.findAnomalies()
	if len(guess.examples) > 0 {
		return a
	}
	return guess
}

// mayHideCycle reports whether checkCycles may have missed a cycle through a record whose
// transaction is unknown. Unless a read overlaps its own commit, checkIsolation finds those too.
func (a *analysis) mayHideCycle() bool {
	return a.readsOverlapCommits && slices.ContainsFunc(a.log, func(e *entry) bool { return e.anyTxn })
}

func overlapsCommit(read *operation) bool {
	return read.txn != nil && read.txn.commit != nil && read.txn.commit.call < read.ret
}

// guesser assigns whole batches to the entries that have no send, in the order of the log.
type guesser struct {
	*placer
	// known holds the entries from before the guess, sorted.
	known []*entry
	// latest holds each idempotent producer's last batch so far.
	latest map[symbol]*operation
	steps  int
}

// candidate is a batch that fits at an offset.
type candidate struct {
	send *operation
	base int64
	// surprises counts the observations that make it unlikely.
	surprises int
	// due is when it was acknowledged, or never.
	due moment
}

func (p *placer) guess() {
	g := guesser{placer: p, known: p.log, latest: map[symbol]*operation{}}
	deadlines := p.deadlines()
	for i, e := range g.known {
		if e.send == nil && !e.foreign && p.inferred <= inferredMax {
			g.assign(e, deadlines[i])
		}
		if e.send != nil && e.send.producer != 0 {
			g.latest[e.send.producer] = e.send
		}
	}
	sortEntries(p.log)
}

func (g *guesser) assign(e *entry, deadline moment) {
	o := g.byValue[e.value]
	all := append(g.candidates(e, &o.aborted, deadline), g.candidates(e, &o.visible, deadline)...)
	if len(all) == 0 {
		return
	}
	best := slices.MinFunc(all, func(x, y candidate) int {
		longer := cmp.Compare(len(y.send.records), len(x.send.records))
		return cmp.Or(cmp.Compare(x.surprises, y.surprises), cmp.Compare(x.due, y.due), longer)
	})
	g.placeCopy(best.send, best.base, e.witness)
}

// candidates returns sends that began before the deadline and fit an entry, and removes the spent
// ones from the front of their queue.
func (g *guesser) candidates(e *entry, queue *[]origin, deadline moment) (found []candidate) {
	g.firstUnused(queue)
	likely := 0
	for _, o := range *queue {
		g.steps++
		if o.send.call > deadline || likely == candidatesMax || g.steps > guessStepsMax {
			break
		}
		c, fits := g.fit(o.send, e.offset-int64(o.index))
		if !fits {
			continue
		}
		found = append(found, c)
		if c.surprises == 0 {
			likely++
		}
	}
	return found
}

// fit reports whether the log can hold another copy of a batch at an offset.
func (g *guesser) fit(send *operation, base int64) (_ candidate, fits bool) {
	c := candidate{send: send, base: base, surprises: len(send.records), due: never}
	previous := g.latest[send.producer]
	if base < 0 || g.spareCopies(send) == 0 || (previous != nil && precedes(send, previous)) {
		return c, false
	}
	for _, e := range g.known[firstAt(g.known, base):] {
		g.steps++
		index := e.offset - base
		if index >= int64(len(send.records)) {
			break
		}
		if e.send != nil || e.value != send.records[index].value {
			return c, false
		}
		// A guess must not decide a transaction, because other partitions depend on that.
		read := e.committedReader
		if read != nil && (!send.txn.isCommitted() || !send.txn.mayBeVisible(read)) {
			return c, false
		}
		c.surprises--
	}
	isOutstanding := send.outcome == succeeded && g.copies[send] == 0
	if isOutstanding && (send.offset == noOffset || send.offset == base) {
		c.due = send.ret
	}
	return c, true
}
