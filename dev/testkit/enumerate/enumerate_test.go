package enumerate

import (
	"fmt"
	"strings"
	"testing"
)

func TestEveryCaseRunsOnce(t *testing.T) {
	for bounds, want := range map[Bounds]int{
		{}:                        2,
		{Deviations: 1}:           2 * (1 + 3*2),
		{Deviations: 3}:           2 * 27,
		{Deviations: 3, Depth: 2}: 2 * 3,
	} {
		seen := map[string]bool{}
		cleanups := 0
		stats := Run(t, bounds, func(c *Case) {
			c.Cleanup(func() { cleanups++ })
			text := fmt.Sprint(c.Any("x", "y"))
			for range 3 {
				text += fmt.Sprint(c.Choose("a", "b", "c"))
			}
			seen[text] = true
		})
		if stats.Cases != want || len(seen) != want || cleanups != want {
			t.Errorf("%+v: %+v, %d distinct, %d cleanups; want %d",
				bounds, stats, len(seen), cleanups, want)
		}
	}
}

func TestMergingReachesEveryState(t *testing.T) {
	stats := Run(t, Bounds{}, func(c *Case) {
		sum := 0
		for step := range 20 {
			sum += c.Any("0", "1")
			if c.Visited(func() uint64 { return uint64(100*step + sum) }) {
				return
			}
		}
	})
	if want := (Stats{Cases: 211, States: 230}); stats != want {
		t.Errorf("got %+v, want %+v", stats, want)
	}
}

func failsAtSecondChoice(c *Case) {
	c.Choose("a", "b")
	second := c.Choose("complete", "crash")
	c.Choose("a", "b")
	if second == 1 {
		panic("lost")
	}
}

func TestFailureIsSimplestAndReplays(t *testing.T) {
	wants := []string{"1 * crash", "panic: lost", "ENUMERATE_CASE=1:1 ",
		"$' odradek/dev/testkit/enumerate"}
	wantFailure(t, Bounds{Deviations: 3}, failsAtSecondChoice, wants...)
	t.Setenv(replayVariable, "1:1")
	wantFailure(t, Bounds{}, failsAtSecondChoice, wants...)
}

func TestReplayOfAnUnknownCaseFails(t *testing.T) {
	for _, unknown := range []string{"1:2", "3:1"} {
		t.Setenv(replayVariable, unknown)
		wantFailure(t, Bounds{}, failsAtSecondChoice, "has no case "+unknown)
	}
}

func TestNondeterminismIsReported(t *testing.T) {
	options := []string{"a"}
	wantFailure(t, Bounds{Deviations: 1}, func(c *Case) {
		options = append(options, "b")
		c.Choose(options...)
	}, "not deterministic")
}

func TestShrink(t *testing.T) {
	failed := replay(t, path{{0, 1}, {1, 1}, {2, 1}}, failsAtSecondChoice)
	if got := shrink(failed, failsAtSecondChoice).taken.String(); got != "1:1" {
		t.Errorf("got %s", got)
	}
}

func TestRandomKeepsItsBounds(t *testing.T) {
	most := 0
	Random(t, Bounds{Deviations: 3, Depth: 10}, func(c *Case) {
		sum := 0
		for range 20 {
			sum += c.Choose("0", "1")
		}
		most = max(most, sum)
	})
	if most != 3 {
		t.Errorf("up to %d deviations, want 3", most)
	}
}

func wantFailure(t *testing.T, bounds Bounds, body func(*Case), parts ...string) {
	t.Helper()
	outer := &Case{TB: t}
	outer.run(func(c *Case) { Run(c, bounds, body) })
	report := strings.Join(outer.failures, "\n")
	for _, part := range parts {
		if !strings.Contains(report, part) {
			t.Errorf("no %q in:\n%s", part, report)
		}
	}
}

// mailbox is a System whose messages can arrive in any order, or all be lost.
type mailbox struct{ sent, received string }

func (m *mailbox) Events(events *Actions) {
	for _, message := range strings.Split(m.sent, "") {
		events.Add("deliver", message, func() {
			m.sent = strings.Replace(m.sent, message, "", 1)
			m.received += message
		})
	}
}

func (m *mailbox) Faults(faults *Actions) { faults.Add("lose all", nil, func() { m.sent = "" }) }
func (m *mailbox) Check()                 {}
func (m *mailbox) Fingerprint() uint64    { return NewHasher().Sum(m) }

func TestPlayReachesEveryOutcome(t *testing.T) {
	for _, want := range []struct {
		order                Order
		deviations, outcomes int
	}{{DefaultOrder, 0, 1}, {DefaultOrder, 1, 7}, {EveryOrder, 0, 6}, {EveryOrder, 1, 16}} {
		outcomes := map[string]bool{}
		Run(t, Bounds{Deviations: want.deviations}, func(c *Case) {
			m := &mailbox{}
			var script Actions
			script.Add("send", nil, func() { m.sent = "abc" })
			if c.Play(m, script, want.order) {
				outcomes[m.received] = true
			}
		})
		if len(outcomes) != want.outcomes {
			t.Errorf("got %v, want %+v", outcomes, want)
		}
	}
}

func TestHasher(t *testing.T) {
	type state struct {
		owner *state
		value any
	}
	h := NewHasher("state.owner")
	seen := map[uint64]bool{}
	for _, value := range []any{nil, 0, 1, uint(1), true, "", []int{1, 2}, []int{2, 1},
		map[int]int{1: 2, 3: 4}, map[int]int{1: 4, 3: 2}, new(int), (*int)(nil)} {
		s := &state{value: value}
		sum := h.Sum(s)
		s.owner = s
		if seen[sum] || h.Sum(s) != sum {
			t.Errorf("the fingerprint of %#v collides or varies", value)
		}
		seen[sum] = true
	}
}
