package player_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/history"
	"odradek/lab/player"
	"odradek/lab/scenario"
)

func TestNamedMeasuresAreMeansOverTheirLines(t *testing.T) {
	file := parse(t, `topic t
producer p
consumer c topics=t group=g
do
produce p t a
show log-end t as=end
show log-end t > 3 as=long
wait 250ms as=pause
repeat 4
show committed g t as=committed
`)
	want := []player.Named{
		{Name: "end", Mean: new(2.5)},
		{Name: "long", Mean: new(0.25)},
		{Name: "pause", Mean: new(250.0)},
		{Name: "committed", Unknown: "its value is none"},
	}
	result := suite.Must(player.Play(t.Context(), file, player.Options{}))
	if diff := cmp.Diff(want, result.Named); diff != "" {
		t.Error(diff)
	}
}

func TestASessionRepeatsLikeItsFile(t *testing.T) {
	session := suite.Must(player.Start(t.Context(), parse(t, "topic t\nproducer p"), player.Options{}))
	for _, line := range []string{"do", "produce p t a", "repeat 3", "expect log t == a,a,a"} {
		suite.NoError(t, session.Do(t.Context(), line))
	}
	result := session.Finish(t.Context())
	replayed := suite.Must(player.Play(t.Context(), session.File(), player.Options{}))
	if result.Outcome != player.Passed || result.Hash != replayed.Hash {
		t.Error(storyOf(result), storyOf(replayed))
	}
}

func TestRandomFaultsDependOnlyOnTheSeed(t *testing.T) {
	suite.LongOnly(t)
	const text = `topic t min.insync.replicas=2
producer p
load p t rate=5 for=20s
random-faults 20s every=1s lasting=3s at-once=2
show nodes
flush p
wait healthy
expect lost == 0
`
	faultsOf := func(seed uint64, overrides ...string) (faults []string) {
		file := suite.Must(scenario.Parse("test", text, overrides))
		result := suite.Must(player.Play(t.Context(), file, player.Options{Seed: seed}))
		if result.Outcome != player.Passed {
			t.Fatal(storyOf(result))
		}
		for _, e := range result.History {
			if e.Type == history.Fault {
				faults = append(faults, e.Text)
			}
		}
		return faults
	}
	first := faultsOf(1)
	if len(first) < 8 || slices.Equal(first, faultsOf(2)) {
		t.Errorf("the faults are few, or equal for two seeds: %q", first)
	}
	if diff := cmp.Diff(first, faultsOf(1, "variant=majority", "latency=20ms")); diff != "" {
		t.Error(diff)
	}
}
