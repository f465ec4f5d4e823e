package campaign

import (
	"slices"

	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/harness"
)

// searchOperationsMax bounds the operations that the linearizability search covers.
const searchOperationsMax = 100_000

// conclude checks the clients' history.
func (r *Run) conclude() *Result {
	h := r.harness
	w, s := h.World, h.Shape
	result := &Result{Shape: s.String(), Operations: h.Recorder.Operations, Activity: h.Activity()}
	result.Scenario = s.Scenario
	if r.healing != nil {
		result.Moves = r.healing.Moves()
	}
	if w.Failure() == nil {
		r.completed = true
		search := check.Search{Seed: s.Seed, OperationsMax: searchOperationsMax}
		verdict, searched := h.Recorder.Check(h.Ledger, search)
		if h.BeforePowerLoss != nil {
			first, more := h.BeforePowerLoss.Check(h.Ledger, search)
			verdict.Add(first)
			searched.Add(more)
		}
		for _, workload := range r.workloads {
			checked, more := workload.Check(search)
			verdict.Add(checked)
			searched.Add(more)
		}
		result.Searched = searched
		if h.Cluster.LossAllowed() {
			verdict = exemptLosses(h, verdict)
		}
		verdict = enforced(h, verdict)
		result.Verdict, result.Open = verdict.Result, verdict.Open
		if verdict.Result == check.Fail {
			w.FailWith(h.FailureOf(&verdict))
		}
	}
	waits := h.Cluster.TaskDump()
	result.Report = w.Close()
	if f := result.Report.Failure; f != nil {
		f.Detail = s.String() + waits + "\n" + f.Detail
		result.Verdict = check.Fail
	}
	return result
}

// enforced returns the verdict without violations of rules that the run does not enforce.
func enforced(r *harness.Run, verdict check.Verdict) (left check.Verdict) {
	verdict.Violations = slices.DeleteFunc(verdict.Violations,
		func(v check.Violation) bool { return !r.World.Enforces(v.Check) })
	left.Add(verdict)
	return left
}

// holdsDespiteLoss reports whether the named check still applies in a run that is allowed to lose
// data. Only the checks of fetched data do.
func holdsDespiteLoss(name string) bool {
	switch name {
	case "nothing-made-up", "fetch-contiguous", "committed-only", "bounds-in-order":
		return true
	}
	return false
}

// exemptLosses removes the violations that a legal loss explains. An undecided verdict stays
// undecided.
func exemptLosses(r *harness.Run, verdict check.Verdict) check.Verdict {
	verdict.Violations = slices.DeleteFunc(verdict.Violations, func(v check.Violation) bool {
		return !holdsDespiteLoss(v.Check) && harness.LostLastFrame.Excuses(r, r.Recorder.LossExplains(v))
	})
	verdict.Result = check.Pass
	if len(verdict.Violations) > 0 {
		verdict.Result = check.Fail
	} else if len(verdict.Open) > 0 {
		verdict.Result = check.Undecided
	}
	return verdict
}

// markAllUnreadable marks every partition as gone, for runs in which the cluster refuses to start.
// Reads that happened earlier are still checked.
func markAllUnreadable(r *harness.Run) {
	for _, t := range r.Ledger.Topics {
		if t.ID.IsZero() {
			continue
		}
		h := r.Recorder.Of(t)
		for partition := range t.PartitionsMax {
			h.Gone = append(h.Gone, t.Partition(partition))
		}
	}
}
