package explore

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/campaign"
)

// maze stands in for the simulator. Every seed reaches 50 common transitions and "door 0". Only
// the right second event after a door leads to the next door, and the last door fails the run.
func maze(c sim.Config) Outcome {
	keys := []candidate{{"power-loss", 3}, {"isolate", 1}}
	o := Outcome{Verdict: "pass"}
	for _, effect := range sim.Effects() {
		o.Effects = append(o.Effects, effect.Name)
	}
	reach := func(name string) {
		at := kafka.Instant(len(c.Branches) + 1)
		o.Features = append(o.Features, campaign.Feature{Class: "transition", Name: name,
			Moment: campaign.Moment{Transition: name, At: at, InFaults: true}})
	}
	entrance := 0
	for _, b := range c.Branches {
		if e := b.Event; e != nil && entrance < len(keys) && e.After == fmt.Sprint("door ", entrance) &&
			(candidate{e.Effect, e.Step}) == keys[entrance] {
			if entrance++; b == c.Branches[len(c.Branches)-1] {
				reach(fmt.Sprint("door ", entrance))
			}
		}
	}
	if entrance == len(keys) {
		return failed("maze", "the last door is open")
	}
	if len(c.Branches) == 0 && c.Seed%20 == 0 {
		reach("door 0")
	}
	for i := range 50 {
		reach(fmt.Sprint("common ", i))
	}
	return o
}

var (
	oneNode  = []Target{{campaign.Mixed, 1}}
	errFound = errors.New("found")
)

// search returns the recipes that it has run, up to the first failure.
func search(t *testing.T, o Options, jobs, runs int) (recipes []Recipe, found bool) {
	t.Helper()
	s := Search{Explorer: New(o), Jobs: jobs, Runs: runs, Execute: maze,
		Completed: func(r Recipe, o Outcome) error {
			if recipes = append(recipes, r); !o.Passed() {
				return errFound
			}
			return r.Validate()
		}}
	err := s.Do(context.Background())
	if err != nil && !errors.Is(err, errFound) {
		t.Fatal(err)
	}
	return recipes, err != nil
}

// Random choices would need about 20 * (51 * 141)^2 runs.
func TestSearchChainsSecondEvents(t *testing.T) {
	suite.LongOnly(t)
	for seed := range uint64(3) {
		if recipes, found := search(t, Options{Seed: seed, Targets: oneNode}, 2, 5000); !found {
			t.Errorf("seed %d: no failure in %d runs", seed, len(recipes))
		}
	}
}

func TestSearchDoesNotDependOnJobs(t *testing.T) {
	one, _ := search(t, Options{Seed: 1, Targets: DefaultTargets()}, 1, 200)
	many, _ := search(t, Options{Seed: 1, Targets: DefaultTargets()}, 64, 200)
	if diff := cmp.Diff(one, many); diff != "" || len(one) != 200 {
		t.Errorf("%d runs:\n%s", len(one), diff)
	}
}

func TestEnumerationRepeatsNothingEarly(t *testing.T) {
	all := candidates()
	for _, name := range []string{"a", "b", "event: leader"} {
		seen := map[candidate]bool{}
		for n := range uint64(len(all)) {
			seen[nth(all, name, n+5)] = true
		}
		if len(seen) != len(all) {
			t.Errorf("%s: %d of %d candidates", name, len(seen), len(all))
		}
	}
}

func TestSearchKeepsToItsTargets(t *testing.T) {
	corpus, other := NewCorpus("a"), Target{campaign.Queues, 3}
	search(t, Options{Targets: oneNode, Corpus: corpus}, 1, 100)
	recipes, _ := search(t, Options{Targets: []Target{other}, Corpus: corpus}, 1, 100)
	for _, r := range recipes {
		if (Target{r.Workload, r.Nodes}) != other {
			t.Fatalf("ran %+v", r)
		}
	}
}

func TestCorpusPersists(t *testing.T) {
	path := filepath.Join(t.TempDir(), "corpus.json")
	load := func(build string) *Corpus {
		t.Helper()
		c, err := LoadCorpus(path, build)
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	corpus := load("a")
	first, _ := search(t, Options{Targets: oneNode, Corpus: corpus}, 1, 200)
	if err := corpus.Save(path); err != nil {
		t.Fatal(err)
	}
	continued, _ := search(t, Options{Targets: oneNode, Corpus: corpus}, 1, 100)
	resumed, _ := search(t, Options{Targets: oneNode, Corpus: load("a")}, 1, 100)
	if diff := cmp.Diff(continued, resumed); diff != "" {
		t.Errorf("the saved corpus leads to another search:\n%s", diff)
	}
	wasRun := func(r Recipe) bool {
		return slices.ContainsFunc(first, func(old Recipe) bool { return old.ID() == r.ID() })
	}
	if slices.ContainsFunc(resumed, wasRun) {
		t.Error("the second search repeats a run of the first")
	}

	rebuilt := load("b")
	if rebuilt.Coverage().Total() > 0 || len(rebuilt.Stale) == 0 {
		t.Fatalf("another build has %+v and %d stale runs", rebuilt.Coverage(), len(rebuilt.Stale))
	}
	// Runs that are chosen but not executed stay stale.
	stale, interrupted := len(rebuilt.Stale), New(Options{Targets: oneNode, Corpus: rebuilt})
	for range lookahead {
		interrupted.Next()
	}
	if len(rebuilt.Stale) != stale {
		t.Errorf("%d of %d stale runs are left", len(rebuilt.Stale), stale)
	}
	repeated, _ := search(t, Options{Targets: oneNode, Corpus: rebuilt}, 1, 300)
	if !slices.ContainsFunc(repeated, wasRun) || len(rebuilt.Stale) > 0 {
		t.Errorf("%d stale runs were not repeated", len(rebuilt.Stale))
	}
}

func TestCorruptCorpusIsRejected(t *testing.T) {
	path := filepath.Join(t.TempDir(), "corpus.json")
	for _, text := range []string{"", `{"format": 1, "feat`, `{"format": 2}`, `{}`,
		`{"format": 1, "features": [null]}`, `{"format": 1, "features": [{"witnesses": [{"run": 0}]}]}`,
		`{"format": 1, "recipes": [{"seed": 1, "nodes": 0, "workload": "mixed"}]}`,
	} {
		if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
		if _, err := LoadCorpus(path, ""); err == nil {
			t.Errorf("accepted %q", text)
		}
	}
}
