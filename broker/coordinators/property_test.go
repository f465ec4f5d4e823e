package coordinators

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"odradek/core/assert"
	"odradek/core/coordinator"
	"odradek/core/kafka"
	_ "odradek/dev/testkit/suite/fixedseed"
)

// TestRandomOperations interleaves requests, flushes, failures and leader changes at random. The
// test harness (world) detects responses that are early, duplicated or based on the wrong log
// state. This test also checks that every request completes, and that the state equals a replay of
// the log.
//
//soak:random
func TestRandomOperations(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld(t)
		defer func() {
			if t.Failed() {
				t.Log(w.transcript.String())
			}
		}()
		step := func(name string, steps ...string) func(*rapid.T) {
			return func(t *rapid.T) { w.play(rapid.SampledFrom(steps).Draw(t, name)) }
		}
		t.Repeat(map[string]func(*rapid.T){
			"role": func(*rapid.T) {
				if w.coordinator == nil {
					w.play("begin")
				} else {
					w.play(rapid.SampledFrom([]string{"end", "lose"}).Draw(t, "how it ends"))
				}
			},
			"ask":       w.submitRandom,
			"ask 2":     w.submitRandom,
			"ask 3":     w.submitRandom,
			"flush":     step("flush", "flush", "flush-one"),
			"fail":      step("failure", "full", "congested", "unreadable"),
			"mend":      step("repair", "room", "flowing", "readable"),
			"forget":    step("work", "forget"),
			"pass time": step("time", "pass 1s", "pass 4s", "pass 11s"),
			"": func(t *rapid.T) {
				w.checkState(t)
			},
		})
		for _, line := range []string{"room", "flowing", "readable", "pass 1s", "flush"} {
			w.play(line)
		}
		w.checkState(t)
		for number, pending := range w.waiting {
			if pending.request.verb != "meet" {
				t.Fatalf("no response to #%d, %+v", number, pending.request)
			}
		}
		if w.coordinator != nil {
			w.play("end")
		}
		if len(w.waiting) > 0 || w.loop.Tasks() > 0 {
			t.Fatalf("after End, %d still wait: %v", len(w.waiting), w.loop.Stories())
		}
	})
}

// submitRandom submits up to three requests in one turn.
func (w *world) submitRandom(t *rapid.T) {
	line := ""
	for i := range rapid.IntRange(1, 3).Draw(t, "requests") {
		if i > 0 {
			line += " | "
		}
		name := rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "name")
		switch verb := rapid.SampledFrom([]string{"add", "add", "read", "meet", "drop"}).Draw(t,
			"verb"); verb {
		case "add":
			bytes := rapid.SampledFrom([]int{0, 0, 400, 1000}).Draw(t, "bytes")
			line += fmt.Sprintf("add %s %d %d", name, rapid.IntRange(1, 3).Draw(t, "by"), bytes)
		case "drop":
			line += verb
		default:
			line += verb + " " + name
		}
	}
	w.play(line)
}

// checkState compares the state machine with a replay of the log. It skips the check while the
// coordinator is loading or in the middle of a step.
func (w *world) checkState(t *rapid.T) {
	if w.coordinator == nil || w.coordinator.Rejection() != kafka.None || w.log.congested {
		return
	}
	replayed := newCounter(nil)
	for _, b := range w.log.batches {
		if _, err := replay(neverYield, replayed, b); err != nil {
			t.Fatal(err)
		}
	}
	if diff := cmp.Diff(counts(replayed), counts(w.coordinator.Machine().(*counter))); diff != "" {
		t.Fatalf("a replay of the log gives (-), and the machine has (+):\n%s", diff)
	}
}

func counts(c *counter) (list []string) {
	for name, entry := range c.counts.Entries() {
		list = append(list, fmt.Sprintf("%s=%d until %d", name, entry.total, entry.until))
	}
	return slices.Clip(list)
}

// VerifyReload implements shadowlog.Reloadable.
func (c *counter) VerifyReload(_ coordinator.Moment, replay func(coordinator.Machine)) {
	loaded := newCounter(nil)
	replay(loaded)
	assert.That(slices.Equal(counts(c), counts(loaded)), "a reloaded counter has the same counts")
}

func TestReloadFindsUnwrittenState(t *testing.T) {
	w := newWorld(t)
	w.play("begin")
	w.play("add a 1")
	w.coordinator.Machine().Apply(count{name: "a", total: 2})
	defer func() {
		if _, ok := recover().(*assert.Violation); !ok {
			t.Error("the reload check accepts state that is not in the log")
		}
	}()
	w.coordinator.verify()
}
