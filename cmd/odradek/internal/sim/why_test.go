package sim

import (
	"encoding/json"
	"io"
	"os"
	"strings"
	"testing"

	"odradek/cmd/internal/cli"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/fault"
)

func TestWhyRejects(t *testing.T) {
	for arguments, want := range map[string]string{
		"":                         "specify the failing run",
		"--seed 1 --runs 0":        "--runs must be at least 1",
		"--seed 1 --time 0s":       "--time must be positive",
		"--seed 1 --jobs -1":       "--jobs must not be negative",
		"--seed 1 --replay a.json": "--replay cannot be used with --seed",
		"--seed 42 --jobs 1":       "the run does not fail (verdict: pass)",
	} {
		command := whyCommand(cli.NewConsole())
		command.SetArgs(append([]string{}, strings.Fields(arguments)...))
		command.SetOut(io.Discard)
		command.SetErr(io.Discard)
		if err := command.Execute(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("sim why %s: got %v, want %q", arguments, err, want)
		}
	}
}

func TestWhyJSON(t *testing.T) {
	start, end := whyPoint{Runs: 8, Other: 1}, whyPoint{At: 8}
	got, err := json.Marshal(newJSONAnalysis(7, &analysis{
		Failure: &sim.Failure{At: 7, Who: "checker", Reason: "a write is lost", Rule: "no-loss"},
		Runs:    9, Points: []whyPoint{start, end},
		Others: []whyCount{{Name: "no-panic", Count: 1}},
		Needs: &whyNeeds{FaultsBefore: 2, Faults: []whyFault{
			{Kind: fault.NodeKill, Chosen: 3, At: 4, Node: "broker-1", Text: "node.kill"}}},
	}))
	want := `{"seed":7,"rule":"no-loss","reason":"checker: a write is lost","failed_at_ns":7,` +
		`"runs":9,"points":[` +
		`{"at_ns":0,"runs":8,"same":0,"other":1,"likelihood":0,"low":0,"high":0.324},` +
		`{"at_ns":8,"runs":0,"same":0,"other":0,"likelihood":1,"low":1,"high":1}],` +
		`"rises":[],"other_failures":{"no-panic":1},"needs":{"minimal":false,"faults":[` +
		`{"kind":"node.kill","chosen_at_ns":3,"at_ns":4,"node":"broker-1","text":"node.kill",` +
		`"confirmed":false,"with":null,"without":null}],` +
		`"faults_before":2,"clients":[],"clients_before":0,"repeats":null}}`
	if err != nil || string(got) != want {
		t.Errorf("got %s (%v), want\n%s", got, err, want)
	}
}

// If a change moves the example's seed, `sim run --seeds 1-50` with the same flags lists others.
func TestWhyExampleMatchesTheManual(t *testing.T) {
	manual, err := os.ReadFile("../../../../docs/lab/search.md")
	if err != nil || !strings.Contains(string(manual), whyExample) {
		t.Fatalf("the manual lacks the example (%v)", err)
	}
	suite.LongOnly(t)
	arguments := strings.TrimPrefix(whyExample, "odradek sim")
	out, err := outputOf(t, arguments)
	_, quoted, _ := strings.Cut(string(manual), "<!-- output of the example -->\n```\n")
	quoted, _, _ = strings.Cut(quoted, "```")
	if err != nil || !strings.Contains(quoted, "Confirmed") {
		t.Fatalf("the manual quotes no confirmed fault, or the example failed (%v):\n%s", err, out)
	}
	for part := range strings.SplitSeq(quoted, "  ...\n") {
		if !strings.Contains(out, part) {
			t.Errorf("the manual quotes other output:\n%s", out)
		}
	}
}
