package stage

import (
	"errors"
	"fmt"
	"path"
	"runtime"
	"slices"
	"strings"

	"odradek/core/variant"
)

// checkedRules returns the protocol's rules, each with the checks that package variant promises.
// The broker would clamp or ignore an impossible result, and the experiment would silently measure
// another protocol than its author has in mind.
//
// A rule gets a copy of each slice, so it may sort it.
func (s *Stage) checkedRules() *variant.Rules {
	if s.Protocol == nil {
		return nil
	}
	own := s.Protocol.Rules
	checked := own
	if own.Follow != nil {
		checked.Follow = func(highWatermark, logEnd variant.Offset) variant.Offset {
			type arguments struct{ highWatermark, logEnd variant.Offset }
			return decide(s, decision[variant.Offset]{
				name:     "Follow",
				input:    arguments{highWatermark, logEnd},
				rule:     func() variant.Offset { return own.Follow(highWatermark, logEnd) },
				check:    func(to variant.Offset) error { return checkWithinLog(to, logEnd) },
				harmless: logEnd,
			})
		}
	}
	if own.Match != nil {
		checked.Match = func(f variant.Fetch) variant.Offset {
			return decide(s, decision[variant.Offset]{
				name:     "Match",
				input:    f,
				rule:     func() variant.Offset { return own.Match(f) },
				check:    func(end variant.Offset) error { return checkWithinLog(end, f.LogEnd) },
				harmless: f.EpochEnd,
			})
		}
	}
	if own.Commit != nil {
		checked.Commit = func(progress variant.Progress) variant.Offset {
			return decide(s, decision[variant.Offset]{
				name:  "Commit",
				input: progress,
				rule: func() variant.Offset {
					copied := progress
					copied.Replicas = slices.Clone(progress.Replicas)
					return own.Commit(copied)
				},
				check:    func(end variant.Offset) error { return checkFlushed(end, progress) },
				harmless: variant.NoOffset,
			})
		}
	}
	if own.Elect != nil {
		checked.Elect = func(all []variant.Candidate) variant.BrokerID {
			return decide(s, decision[variant.BrokerID]{
				name:     "Elect",
				input:    all,
				rule:     func() variant.BrokerID { return own.Elect(slices.Clone(all)) },
				check:    func(id variant.BrokerID) error { return checkCandidate(id, all) },
				harmless: variant.NoBroker,
			})
		}
	}
	return &checked
}

func checkWithinLog(offset, logEnd variant.Offset) error {
	if offset < 0 || offset > logEnd {
		return fmt.Errorf("which is outside the log; return an offset from 0 to %d", logEnd)
	}
	return nil
}

func checkFlushed(offset variant.Offset, progress variant.Progress) error {
	limit := progress.EpochStart
	for _, r := range progress.Replicas {
		limit = max(limit, r.Flushed)
	}
	if offset > limit {
		return fmt.Errorf("which no replica has flushed; return at most %d", limit)
	}
	return nil
}

func checkCandidate(id variant.BrokerID, all []variant.Candidate) error {
	isChosen := func(c variant.Candidate) bool { return c.ID == id }
	if id != variant.NoBroker && !slices.ContainsFunc(all, isChosen) {
		return errors.New("which is no candidate's ID; return one, or NoBroker to wait")
	}
	return nil
}

// decision is one use of a rule.
type decision[Out comparable] struct {
	name string
	// input is only for the error.
	input any
	rule  func() Out
	// check returns the end of a sentence about a result that is not allowed.
	check func(Out) error
	// harmless replaces the result of a faulty rule until the current event ends, and the run stops.
	harmless Out
}

// decide applies a rule, and stops the run if the rule is faulty.
func decide[Out comparable](s *Stage, d decision[Out]) Out {
	result, err := d.try()
	if err == nil {
		return result
	}
	if s.ruleErr == nil {
		s.ruleErr = fmt.Errorf("variant %s: %s %w\n    input: %+v", s.Protocol.Name, d.name, err, d.input)
		s.Changed()
	}
	return d.harmless
}

func (d decision[Out]) try() (result Out, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("panicked: %v\n    at %s", cause, panicSite())
		}
	}()
	result = d.rule()
	if err := d.check(result); err != nil {
		return result, fmt.Errorf("returned %v, %w", result, err)
	}
	// No seed could replay a run whose rule has state or draws random numbers.
	if again := d.rule(); again != result {
		return result, fmt.Errorf("returned %v and then %v for the same input; "+
			"a rule must not keep state or draw random numbers", result, again)
	}
	return result, nil
}

// panicSite lists a rule's frames, innermost first. The function that recovers must call it.
func panicSite() string {
	const framesMax = 16
	counters := make([]uintptr, framesMax)
	count := runtime.Callers(3, counters) // omits Callers, panicSite and its caller
	frames := runtime.CallersFrames(counters[:count])
	_, thisFile, _, _ := runtime.Caller(0)
	var sites []string
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		if frame.File == thisFile {
			break
		}
		if !strings.HasPrefix(frame.Function, "runtime.") {
			sites = append(sites, fmt.Sprintf("%s:%d", path.Base(frame.File), frame.Line))
		}
	}
	return strings.Join(sites, ", called from ")
}
