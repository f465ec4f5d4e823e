package checker

import (
	"cmp"
	"slices"

	"odradek/jepsen/history"
)

// transaction is what is known about one transaction. A nil *transaction stands for none.
type transaction struct {
	name string
	// endings holds its commit and abort operations.
	endings []*operation
	// commit is the first commit that may have succeeded, and confirmation is one that did.
	commit, confirmation *operation
	// reader is a read_committed read that returned one of its records.
	reader *operation
	// ended is the first return of a successful commit or abort, or never.
	ended moment
}

func (t *transaction) decide() {
	for _, op := range slices.Backward(t.endings) {
		switch {
		case op.f != history.Commit:
		case op.outcome == succeeded:
			t.commit = op
			t.confirmation = op
		case op.outcome == unknown && op.call < t.ended:
			t.commit = op
		}
	}
}

// abort returns an abort that succeeded, or nil.
func (t *transaction) abort() *operation {
	for _, op := range t.endings {
		if op.f == history.Abort && op.outcome == succeeded {
			return op
		}
	}
	return nil
}

// isAborted reports whether the transaction certainly did not commit.
func (t *transaction) isAborted() bool { return t != nil && t.commit == nil }

// isCommitted reports whether the transaction certainly committed, or there is none.
func (t *transaction) isCommitted() bool {
	return t == nil || t.confirmation != nil || (t.commit != nil && t.reader != nil)
}

// mayBeVisible reports whether the transaction can have committed before a read returned.
func (t *transaction) mayBeVisible(read *operation) bool {
	return t == nil || (t.commit != nil && t.commit.call < read.ret && read.txn != t)
}

func (e *entry) isCommitted() bool {
	if e.foreign || e.anyTxn {
		return e.committedReader != nil
	}
	return e.txn.isCommitted()
}

// proveCommits notes the transactions of which a read_committed read returned a part.
func (a *analysis) proveCommits() {
	for _, e := range a.log {
		if e.txn != nil && e.committedReader != nil {
			e.txn.reader = firstToReturn(e.txn.reader, e.committedReader)
		}
	}
}

// doubtOutcomes finds the transactions that committed although an abort succeeded. That proves no
// anomaly, because a client may report success for an abort that found no open transaction.
func (r *run) doubtOutcomes(report *Report) {
	for _, txn := range r.transactions {
		if abort := txn.abort(); abort != nil && txn.isCommitted() {
			report.doubt(r.sprintf("transaction %.40q has two outcomes: %s shows that it committed, "+
				"but %s succeeded", txn.name, cmp.Or(txn.confirmation, txn.reader), abort))
		}
	}
}

// checkIsolation checks that read_committed reads return only committed records.
func (a *analysis) checkIsolation() {
	for _, e := range a.log {
		read := e.committedReader
		if read == nil || e.txn.mayBeVisible(read) {
			continue
		}
		proof := about(e).with(read)
		if e.txn.isAborted() {
			a.report(AbortedRead, proof,
				"%s returned %s at offset %d, but the transaction of %s did not commit",
				read, a.quote(e.value), e.offset, e.send)
		} else {
			a.report(PrecommittedRead, proof.with(e.txn.commit),
				"%s returned %s at offset %d before %s began",
				read, a.quote(e.value), e.offset, e.txn.commit)
		}
	}
}

// dependency is a read_committed read, within a transaction, of a transactional record.
type dependency struct {
	analysis *analysis
	read     *operation
	entry    *entry
}

func (a *analysis) addDependencies(graph map[*transaction][]dependency) {
	for _, read := range a.reads {
		if read.txn == nil || !read.readCommitted {
			continue
		}
		a.readsOverlapCommits = a.readsOverlapCommits || overlapsCommit(read)
		for _, r := range read.records {
			i := firstAt(a.log, r.offset)
			if i == len(a.log) {
				continue
			}
			e := a.log[i]
			isReported := e.txn == read.txn && e.committedReader == read // see checkIsolation
			if e.offset == r.offset && e.value == r.value && e.txn != nil && !isReported {
				graph[read.txn] = append(graph[read.txn], dependency{a, read, e})
			}
		}
	}
}

// checkCycles reports a cycle of transactions that each read a record of the next (Adya's G1c).
func (r *run) checkCycles(analyses []*analysis) {
	graph := map[*transaction][]dependency{}
	for _, a := range analyses {
		a.addDependencies(graph)
	}
	onPath := map[*transaction]bool{}
	for _, txn := range r.transactions {
		var path []dependency
		for len(graph[txn]) > 0 || len(path) > 0 {
			if len(graph[txn]) == 0 {
				txn = path[len(path)-1].read.txn
				path = path[:len(path)-1]
				delete(onPath, txn)
				continue
			}
			edge := graph[txn][0]
			graph[txn] = graph[txn][1:]
			path = append(path, edge)
			onPath[txn] = true
			txn = edge.entry.txn
			if onPath[txn] {
				first := slices.IndexFunc(path, func(d dependency) bool { return d.read.txn == txn })
				reportCycle(path[first:])
				return
			}
		}
	}
}

func reportCycle(cycle []dependency) {
	var proof evidence
	for _, edge := range cycle {
		proof.context = append(proof.context, edge.entry.send, edge.read)
	}
	cycle[0].analysis.report(CircularRead, proof,
		"%s returned a record of %s, in a cycle of %s that each read from the next",
		cycle[0].read, cycle[0].entry.send, plural(len(cycle), "transaction"))
}
