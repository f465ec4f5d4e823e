package groups

import (
	"cmp"
	"math/rand/v2"
	"slices"

	"odradek/core/order"
	"odradek/jepsen/check"

	"github.com/anishathalye/porcupine"
)

const (
	// searchOperationsMax and searchOpenMax limit the total and the concurrent operations in the
	// search of one register; see jepsen/check.
	searchOperationsMax = 3000
	searchOpenMax       = 15
)

// RunSearched is like Run, but cross-checks the registers with the Porcupine linearizability
// checker. If the invariants and Porcupine disagree, one of them has a bug, and the history fails.
func RunSearched(h *History, s check.Search) (check.Verdict, check.Searched) {
	var verdict check.Verdict
	var searched check.Searched
	all := views(h)
	random := rand.New(rand.NewPCG(s.Seed, uint64(len(all))))
	for _, v := range all {
		v.run(&verdict)
		for _, i := range random.Perm(len(v.registers)) {
			v.crossCheck(v.registers[i], s, &verdict, &searched)
		}
		v.addOpen(&verdict)
	}
	return verdict, searched
}

// crossCheck compares the invariants' verdict on one register with a search.
func (v *view) crossCheck(r *register, s check.Search, verdict *check.Verdict,
	searched *check.Searched) {
	operations, lenient := v.operations(r)
	a, _ := conflict(r.zones(v.mayBeEmpty(r)))
	switch {
	case r.impossible():
		return // a fetch returned a value that no commit wrote, which an invariant already reports
	case len(operations) > searchOperationsMax || maxConcurrency(operations) > searchOpenMax:
		searched.Wide++
		return
	case s.OperationsMax > 0 && a == nil && searched.Operations+len(operations) > s.OperationsMax:
		searched.Left++
		return
	}
	searched.Windows++
	searched.Operations += len(operations)
	result := s.Order(registerModel(), operations)
	disagree := func(sentence string) {
		verdict.Add(violation(check.SecondOpinion, check.SecondOpinionGuarantee, v.group,
			found(nil, "%s: %s", v.partitionName(r.partition), sentence)))
	}
	switch {
	case result == porcupine.Unknown:
		v.open = append(v.open, v.partitionName(r.partition)+
			": the linearizability search of its commits and fetches took too many steps")
	case result == porcupine.Illegal && a == nil:
		disagree("the search found no linearization of its commits and fetches, but no invariant is " +
			"violated")
	case result == porcupine.Ok && a != nil && !lenient:
		disagree("an invariant reports two conflicting values, but the search found a linearization")
	}
}

// impossible reports whether a fetch returned a value that no commit can have written.
func (r *register) impossible() bool {
	return slices.ContainsFunc(r.reads, func(read *Read) bool {
		c := r.byValue[read.Value]
		return read.Value != None() && (c == nil || c.Outcome == check.Failed || c.Call > read.Return)
	})
}

// step is a read or a write in the Porcupine model.
type step struct {
	writes bool
	value  Value
}

// operations converts a register's operations for Porcupine. If a fetch found no offset, and the
// offset may have been deleted or expired, a write of the empty value is added concurrently with
// that fetch. lenient is then set, because the added write may also explain another fetch and so
// hide a violation.
func (v *view) operations(r *register) (all []porcupine.Operation, lenient bool) {
	add := func(s step, call, ret check.Event) {
		all = append(all, porcupine.Operation{ClientId: len(all), Input: s, Call: int64(call),
			Return: int64(ret)})
	}
	seen := map[Value]check.Event{}
	emptied := v.mayBeEmpty(r)
	for _, read := range r.reads {
		if at, again := seen[read.Value]; !again || read.Return < at {
			seen[read.Value] = read.Return
		}
		if read.Value == None() && emptied(read) {
			lenient = true
			add(step{true, None()}, read.Call, read.Return)
		}
		add(step{false, read.Value}, read.Call, read.Return)
	}
	for _, c := range r.commits {
		at, again := seen[c.Value]
		switch {
		case c.Outcome == check.OK:
			add(step{true, c.Value}, c.Call, c.Return)
		case c.Outcome == check.Unknown && again:
			// the commit had taken effect by the time a fetch first returned its value
			add(step{true, c.Value}, c.Call, at)
		}
	}
	for _, d := range r.deletes {
		if d.Outcome == check.OK {
			add(step{true, None()}, d.Call, d.Return)
		}
	}
	order.Sort(all, func(a, b porcupine.Operation) int { return cmp.Compare(a.Call, b.Call) })
	return all, lenient
}

// registerModel returns the model of an initially empty register.
func registerModel() porcupine.Model {
	return porcupine.Model{
		Init: func() any { return None() },
		Step: func(state, input, _ any) (bool, any) {
			if s := input.(step); s.writes {
				return true, s.value
			} else {
				return state.(Value) == s.value, state
			}
		},
	}
}

// maxConcurrency returns the largest number of operations in flight at once.
func maxConcurrency(all []porcupine.Operation) int {
	type moment struct {
		at   int64
		open int
	}
	var moments []moment
	for i := range all {
		moments = append(moments, moment{all[i].Call, 1}, moment{all[i].Return, -1})
	}
	order.Sort(moments, func(a, b moment) int { return cmp.Compare(a.at, b.at) })
	open, most := 0, 0
	for _, m := range moments {
		open += m.open
		most = max(most, open)
	}
	return most
}
