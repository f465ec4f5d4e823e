package explore

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"odradek/sim"
)

// The first run takes as long as the case says. The second fails at once, and all others pass after
// a second. Times are on the fake clock.
func TestSearchEndsWithoutLosingFailures(t *testing.T) {
	const never = time.Hour
	for _, c := range []struct {
		name                         string
		first, time, interrupt, ends time.Duration
		want                         []string
	}{
		{"the time ends", time.Minute, time.Second / 2, never, time.Minute, []string{"slow", "fast"}},
		{"an interrupt", time.Minute, 0, time.Second, time.Second, []string{"fast"}},
		{"a hang", never, 0, never, runTimeout, []string{ruleRunEnds, "fast"}},
		{"a hang outlasts the time", never, time.Minute, never, runTimeout,
			[]string{ruleRunEnds, "fast"}},
		{"a hang is interrupted", never, 0, 2 * time.Minute, 2 * time.Minute,
			[]string{ruleRunEnds, "fast"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			twin := New(Options{Targets: oneNode})
			first, second := twin.Next().Seed, twin.Next().Seed
			var rules []string
			s := Search{Explorer: New(Options{Targets: oneNode}), Jobs: 2, Time: c.time,
				Execute: func(config sim.Config) Outcome {
					switch config.Seed {
					case first:
						<-time.After(c.first)
						return failed("slow", "")
					case second:
						return failed("fast", "")
					}
					<-time.After(time.Second)
					return Outcome{Verdict: "pass"}
				},
				Completed: func(_ Recipe, o Outcome) error {
					if !o.Passed() {
						rules = append(rules, o.Rule)
					}
					return nil
				}}
			ctx, cancel := context.WithTimeout(t.Context(), c.interrupt)
			defer cancel()
			began := time.Now()
			if err := s.Do(ctx); err != nil || !slices.Equal(rules, c.want) ||
				time.Since(began) != c.ends {
				t.Errorf("%s: failures %q after %v, want %q after %v; error: %v", c.name, rules,
					time.Since(began), c.want, c.ends, err)
			}
			<-time.After(never) // let the abandoned runs end
		})
	}
}
