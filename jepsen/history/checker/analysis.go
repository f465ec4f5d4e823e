package checker

import (
	"fmt"
	"slices"

	"odradek/jepsen/history"
)

// assumptions select one interpretation of a history.
type assumptions struct {
	// lenient treats an acknowledgement with acks=1 as an unknown outcome.
	lenient bool
	// guessing chooses one of the sends that could have appended a record; see disambiguated.
	guessing bool
}

// analysis is the check of one partition.
type analysis struct {
	*run
	*partition
	assumptions
	// log is sorted by offset. Two entries share an offset only if there is an anomaly.
	log []*entry
	// copies counts the copies of each batch that were identified by reads alone.
	copies        map[*operation]int32
	matchedValues map[symbol]bool
	// claims is sorted by position.
	claims []claim
	// finalScan is the scan that was invoked last, if any.
	finalScan *operation
	// highestStart is the highest log start offset that any operation observed.
	highestStart int64
	// deletable[i] is the highest log start offset that deletes[:i+1] may have set.
	deletable []int64
	// txnSends holds the transactional sends that did not fail.
	txnSends []*operation
	stables  map[*operation]int64
	// passed holds when a read_committed read first got past a record of each transaction.
	passed map[*transaction]moment
	// included holds the result of deadlines for the finished log.
	included []moment
	// lowestReads[i] is the read in reads[i:] that returned the lowest offset.
	lowestReads []*operation

	findings
	doubts  []string
	records Records
	// firstUnread is the first of the records that records.Tail counts.
	firstUnread *entry
	// firstExposed is the first record that was read, but that the last fault may have lost.
	firstExposed *entry
}

func (r *run) newAnalysis(p *partition, assumed assumptions) *analysis {
	a := &analysis{
		run: r, partition: p, assumptions: assumed,
		copies:        map[*operation]int32{},
		matchedValues: map[symbol]bool{},
		stables:       map[*operation]int64{},
		passed:        map[*transaction]moment{},
	}
	for _, op := range slices.Concat(p.reads, p.deletes) {
		a.highestStart = max(a.highestStart, startOf(op))
		if op.f == history.Scan {
			a.finalScan = op
		}
	}
	for _, send := range p.sends {
		if send.txn != nil && send.outcome != failed {
			a.txnSends = append(a.txnSends, send)
		}
	}
	a.findLowestReads()
	a.place()
	if !a.guessing {
		a.proveCommits()
	}
	return a
}

// findAnomalies requires that every partition has been placed, because a read of one partition can
// prove that a transaction committed in another.
func (a *analysis) findAnomalies() {
	steps := []func(){
		a.findSuperseded, a.buildClaims,
		a.checkFinalScan, a.checkOffsets, a.checkReads, a.checkConsumed, a.checkIsolation,
		a.checkRealTime, a.checkProducers, a.checkStarts, a.accountForRecords,
	}
	for _, step := range steps {
		if a.expired() {
			return
		}
		step()
	}
}

func (a *analysis) isAcknowledged(send *operation) bool {
	return send.outcome == succeeded && !(a.lenient && send.acks == 1)
}

// doubt records a reason why the partition cannot pass.
func (a *analysis) doubt(format string, args ...any) {
	a.doubts = append(a.doubts, a.title+": "+a.sprintf(format, args...))
}

// examplesMax limits the anomalies of each name that a report describes.
const examplesMax = 3

// findings counts anomalies by name, and keeps the first of each.
type findings struct {
	examples []Anomaly
	counts   map[string]int
}

// takeLosses removes and returns the anomalies that the loss of records can cause.
func (f *findings) takeLosses() findings {
	otherCause := []string{
		PhantomRead, AbortedRead, PrecommittedRead, CircularRead, FutureRead, NonmonotonicPoll,
	}
	losses := findings{counts: map[string]int{}}
	others := findings{counts: map[string]int{}}
	for _, anomaly := range f.examples {
		group := &losses
		if slices.Contains(otherCause, anomaly.Name) {
			group = &others
		}
		group.examples = append(group.examples, anomaly)
		group.counts[anomaly.Name] = f.counts[anomaly.Name]
	}
	*f = others
	return losses
}

// report records an anomaly. See sprintf for the arguments.
func (a *analysis) report(name string, proof evidence, format string, args ...any) {
	if a.counts == nil {
		a.counts = map[string]int{}
	}
	a.counts[name]++
	if a.counts[name] > examplesMax {
		return
	}
	proof.analysis = a
	proof.format, proof.args = format, args
	a.examples = append(a.examples, Anomaly{Name: name, Partition: a.title, evidence: proof})
}

// sprintf formats an *operation as a noun phrase, and an *entry as a clause with its evidence.
func (r *recording) sprintf(format string, args ...any) string {
	described := slices.Clone(args)
	for i, arg := range args {
		switch arg := arg.(type) {
		case *operation:
			described[i] = r.describeOperation(arg)
		case *entry:
			described[i] = r.describeEntry(arg)
		}
	}
	return fmt.Sprintf(format, described...)
}
