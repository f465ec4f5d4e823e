package sim

import (
	"testing"

	"odradek/sim/fault"
)

func TestSignature(t *testing.T) {
	for _, c := range []struct {
		rule, one, two string
		equal          bool
	}{
		{"acknowledged-kept", "offset 7 is lost", "a batch is missing", true},
		{"sound-answer", "a-1: partitions [0 1] failed", "b-2: partitions [12] failed", true},
		{"sound-answer", "partition 1 timed out", "partition 1 is unknown", false},
	} {
		one, two := &Failure{Rule: c.rule, Reason: c.one}, &Failure{Rule: c.rule, Reason: c.two}
		if equal := one.Signature() == two.Signature(); equal != c.equal {
			t.Errorf("%q and %q: got equal signatures %t, want %t", c.one, c.two, equal, c.equal)
		}
	}
}

// A failure that needs no decision, such as that of a scenario, replays without any.
func TestShrinkToNoDecisions(t *testing.T) {
	run := func(c Config) *Report {
		r := &Report{Failure: &Failure{Rule: "always"}, Decisions: c.Replay}
		if c.Replay == nil {
			r.Decisions = []fault.Decision{{Kind: fault.NodeKill, Value: 1}}
		}
		return r
	}
	shrunk := Shrink(run, Config{}, run(Config{}), 10, func() bool { return true })
	if replayed := run(Config{Replay: shrunk.Decisions}); len(replayed.Decisions) > 0 {
		t.Errorf("the replay has the decisions %v", replayed.Decisions)
	}
}
