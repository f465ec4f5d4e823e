package campaign

import (
	"regexp"
	"slices"
	"strconv"

	"odradek/jepsen/check"
	"odradek/sim"
)

// recordCalls has the run's recording take in when operations were called and answered.
func (r *Run) recordCalls() {
	r.record.calls = map[int]sim.Call{}
	r.record.stamped = func() { r.world.Trace().Recording.Stamp(r.world.Now()) }
}

// enforced is a verdict without the violations of rules that the run does not enforce.
func (r *Run) enforced(verdict check.Verdict) (left check.Verdict) {
	verdict.Violations = slices.DeleteFunc(verdict.Violations,
		func(v check.Violation) bool { return !r.world.Enforces(v.Check) })
	left.Add(verdict)
	return left
}

// failureOf is a verdict as the run's failure: it tells of the first violation.
func (r *Run) failureOf(verdict *check.Verdict) *sim.Failure {
	first := &verdict.Violations[0]
	f := &sim.Failure{Who: "check", Reason: verdict.String(), Rule: first.Check,
		Expected: first.Expected, Came: first.Came, About: first.About}
	if r.record.calls == nil {
		return f
	}
	r.recordProduces(&r.record)
	if r.first != nil {
		r.recordProduces(r.first)
	}
	concerned := slices.Clone(first.Operations)
	for _, match := range operationNamed.FindAllStringSubmatch(first.Came, -1) {
		if id, err := strconv.Atoi(match[1]); err == nil && !slices.Contains(concerned, id) {
			concerned = append(concerned, id)
		}
	}
	for _, id := range concerned {
		if call, known := r.record.calls[id]; known {
			call.Client = r.clientOf(call.Process)
			f.Calls = append(f.Calls, call)
		}
	}
	return f
}

// operationNamed finds operations that a violation tells of without being about them.
var operationNamed = regexp.MustCompile(`\b(?:operation|produce|fetch|scan|commit) (\d+)`)

// recordProduces enters when batches were sent first: that was not known when they were made.
func (r *Run) recordProduces(of *recorder) {
	for _, p := range of.produces {
		call := r.record.calls[p.ID]
		call.Called = int64(p.Call)
		r.record.calls[p.ID] = call
	}
}

// clientOf is the name of a process, "" for one that never spoke to a broker.
func (r *Run) clientOf(process int) string {
	for _, a := range r.actors {
		if a.process == process {
			return a.name
		}
	}
	if r.scan != nil && r.scan.process == process {
		return r.scan.name
	}
	if r.watch != nil && r.watch.process == process {
		return r.watch.name
	}
	return ""
}
