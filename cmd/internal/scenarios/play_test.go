package scenarios

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/cmd/internal/cli"
	"odradek/dev/testkit/suite"
	"odradek/lab/player"
	"odradek/sim"
)

const playOneRecord = "nodes 1\ntopic t\nproducer p\nproduce p t </script>\n"

func executePlay(t *testing.T, stdin string, args ...string) (output string, status int) {
	var out strings.Builder
	c := &cli.Console{In: strings.NewReader(stdin), Out: &out, Err: &out}
	command := PlayCommand(c, odradekSim)
	command.SilenceErrors = true
	command.SilenceUsage = true
	command.SetArgs(args)
	status = report(&out, command.ExecuteContext(t.Context()))
	return out.String(), status
}

func TestPlayExitStatus(t *testing.T) {
	_, example, _ := strings.Cut(playHelp, "\n\n")
	example, _, _ = strings.Cut(example, "\n\n")
	for _, c := range []struct {
		text, want string
		status     int
	}{
		{example, "passed: 1 of 1 expectation met", 0},
		{playOneRecord + "expect lost == 1", "standard input:5: expect lost == 1", 1},
		{playOneRecord + "expct lost == 1", "did you mean expect?", 2},
		{playOneRecord + "kill 1\nkill 1", "broker-1 is not running", 2},
		{"# nothing", "has no steps", 2},
	} {
		output, status := executePlay(t, c.text, "-")
		if status != c.status || !strings.Contains(output, c.want) {
			t.Errorf("status %d, want %d and %q:\n%s", status, c.status, c.want, output)
		}
	}
}

func TestBugHasItsOwnStatus(t *testing.T) {
	var out strings.Builder
	failed := &sim.Report{Failure: &sim.Failure{Who: "broker-1", Rule: "no-panic"}}
	err := playVerdict(&player.Result{Outcome: player.Bug, Report: failed})
	if status := report(&out, err); status != 4 {
		t.Errorf("status %d", status)
	}
	expectText(t, out.String(), "no-panic", "a bug in Odradek")
}

func TestOutputs(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a")
	suite.NoError(t, os.WriteFile(path, []byte(playOneRecord), 0o600))
	if output, status := executePlay(t, "", path, "--html", path); status != 2 {
		t.Fatalf("the input is accepted as an output:\n%s", output)
	}
	output, _ := executePlay(t, "", path, "--json", "--seed=7", "--set=acks=1",
		"--html", path+".html", "--history", path+".jsonl")
	var result struct {
		Seed    int
		Outcome string
	}
	suite.NoError(t, json.Unmarshal([]byte(output), &result))
	if result.Seed != 7 || result.Outcome != "passed" {
		t.Error(output)
	}
	read := func(suffix string) string { return string(suite.Must(os.ReadFile(path + suffix))) }
	expectText(t, read(".jsonl"), `"acks":"1"`)
	expectText(t, read(".html"), `\u003c/script\u003e`)
}
