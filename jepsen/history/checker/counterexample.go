package checker

import (
	"cmp"
	"slices"

	"odradek/jepsen/history"
)

// evidence is the part of a history that proves an anomaly.
//
// Merely removing operations would create violations: without its send, every record is a phantom.
// A counterexample therefore keeps a few records, and compares its reads on those alone. The model
// allows gaps, so every such projection of a legal history is legal, and one that Porcupine rejects
// proves that the whole history is not.
type evidence struct {
	analysis *analysis
	entries  []*entry
	reads    []*operation
	// context holds operations that belong to the proof, but are not steps of the model.
	context []*operation
	// format and args describe the anomaly; see sprintf.
	format string
	args   []any
}

func about(entries ...*entry) evidence { return evidence{entries: entries} }

func (v evidence) with(ops ...*operation) evidence {
	for _, op := range ops {
		list := &v.context
		switch op.f {
		case history.Poll, history.Scan, history.Offsets, history.DeleteRecords:
			list = &v.reads
		}
		if !slices.Contains(*list, op) {
			*list = append(slices.Clip(*list), op)
		}
	}
	return v
}

// withDeadline adds the read that proves that a record was appended before a scan began, unless an
// acknowledgement does.
func (v evidence) withDeadline(e *entry, scan *operation) evidence {
	if e.witness == nil || (e.acknowledged && e.send.ret < scan.call) {
		return v
	}
	return v.with(e.witness)
}

// minimal adds the operations that establish each record's offset and visibility, and drops the
// reads without which the anomaly is still proved.
func (v evidence) minimal() evidence {
	isolated := slices.ContainsFunc(v.reads, func(read *operation) bool { return read.readCommitted })
	for _, e := range v.entries {
		if v.lacksOffset(e) {
			v = v.with(e.witness)
		}
	}
	result := v.problem().solve()
	for i, read := range slices.Backward(v.reads) {
		smaller := v
		smaller.reads = slices.Concat(v.reads[:i], v.reads[i+1:])
		isSubject := slices.Contains(v.args, any(read))
		isNeeded := isSubject || slices.ContainsFunc(v.entries, smaller.lacksOffset)
		if !isNeeded && smaller.problem().solve() == result {
			v = smaller
		}
	}
	if isolated {
		return v.withEndings()
	}
	return v
}

// lacksOffset reports whether the evidence needs another read to establish a record's offset.
func (v evidence) lacksOffset(e *entry) bool {
	if e.witness == nil || (e.acknowledged && e.send.offset != noOffset) {
		return false
	}
	return v.witnessOf(e) == nil
}

// witnessOf returns a read of the evidence that returned a record, or else part of its batch.
func (v evidence) witnessOf(e *entry) *operation {
	if i := slices.IndexFunc(v.reads, e.isIn); i >= 0 {
		return v.reads[i]
	}
	if e.send == nil || e.matched {
		return nil
	}
	for _, read := range v.reads {
		for _, r := range read.records {
			i := r.offset - e.offset + int64(e.index)
			if i >= 0 && i < int64(len(e.send.records)) && e.send.records[i].value == r.value {
				return read
			}
		}
	}
	return nil
}

func (e *entry) isIn(read *operation) bool {
	return slices.Contains(read.records, record{offset: e.offset, value: e.value})
}

// message describes the anomaly, citing for each record a read that the evidence has kept.
func (v evidence) message() string {
	args := slices.Clone(v.args)
	for i, arg := range args {
		if e, isEntry := arg.(*entry); isEntry {
			cited := *e
			cited.witness = cmp.Or(v.witnessOf(e), e.witness)
			args[i] = &cited
		}
	}
	return v.analysis.sprintf(v.format, args...)
}

// withEndings adds the operations that decide each record's transaction.
func (v evidence) withEndings() evidence {
	for _, e := range v.entries {
		switch txn := e.txn; {
		case txn == nil:
		case txn.confirmation != nil:
			v = v.with(txn.confirmation)
		case txn.isCommitted():
			v = v.with(txn.commit)
			if !slices.Contains(v.reads, txn.reader) {
				v.context = append(v.context, txn.reader) // it may have read another partition
			}
		case len(txn.endings) > 0:
			v = v.with(txn.endings[len(txn.endings)-1])
		}
	}
	return v
}

// operations returns the operations in the order of their calls.
func (v evidence) operations() []*operation {
	ops := slices.Concat(v.reads, v.context)
	for _, e := range v.entries {
		if e.send != nil {
			ops = append(ops, e.send)
		}
	}
	slices.SortFunc(ops, func(x, y *operation) int { return cmp.Compare(x.call, y.call) })
	return slices.Compact(ops)
}

func (v evidence) lines() []int {
	var lines []int
	for _, op := range v.operations() {
		lines = append(lines, int(v.analysis.lines[op.call]))
		if op.ret != never {
			lines = append(lines, int(v.analysis.lines[op.ret]))
		}
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}

// problem returns the counterexample, for a search of all orders.
func (v evidence) problem() *problem {
	a := v.analysis
	p := &problem{analysis: a, only: map[slot]bool{}}
	entries := slices.Clone(v.entries)
	sortEntries(entries)
	for _, e := range entries {
		p.only[slot{e.offset, e.value}] = true
		if e.send == nil && !e.foreign {
			continue
		}
		c := batchClaim(e)
		last := len(p.members) - 1
		if last >= 0 && p.members[last].op == c.op && p.members[last].limit == c.limit && !e.foreign {
			p.members[last].appended = append(p.members[last].appended, e)
		} else {
			p.members = append(p.members, &c)
		}
	}
	for _, read := range v.reads {
		p.members = append(p.members, new(a.readClaim(read)))
	}
	return p
}

// batchClaim appends one record, but occupies the offsets of its whole batch.
func batchClaim(e *entry) claim {
	c := appendClaim([]*entry{e})
	if e.send != nil && !e.matched {
		c.limit = e.offset - int64(e.index)
		c.reach = c.limit + int64(len(e.send.records))
	}
	return c
}
