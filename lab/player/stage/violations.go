package stage

import (
	"fmt"
	"slices"

	"odradek/sim"
)

// noteViolation fails a run of the broker's own protocol. Under a variant, a violation is a result.
// The story tells only the first, because one lost write violates several invariants.
func (s *Stage) noteViolation(f *sim.Failure) {
	if s.Protocol == nil {
		s.World.FailWith(f)
		return
	}
	if slices.Contains(s.violated, f.Rule) || slices.Contains(s.Protocol.Waived, f.Rule) {
		return
	}
	if len(s.violated) == 0 {
		s.Narrate(KindViolation, f.Who, fmt.Sprintf("violates %s: %s", f.Rule, f.Came))
	}
	s.violated = append(s.violated, f.Rule)
	s.Changed()
}

// Violated returns the invariants that a variant has violated so far, in that order.
func (s *Stage) Violated() []string {
	if s.Protocol != nil && s.World.Failure() == nil {
		s.Cluster.Checker.CheckEpochs() // too expensive for the periodic check
	}
	return append([]string{}, s.violated...)
}
