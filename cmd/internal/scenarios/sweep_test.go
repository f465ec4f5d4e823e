package scenarios

import (
	"context"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/dev/testkit/script"
	"odradek/dev/testkit/suite"
)

const sweepOneRecord = "nodes 1\ntopic t\nproducer p\nproduce p t a\n"

// executeSweep runs a command line that starts with "odradek sim".
func executeSweep(t *testing.T, line string) (stdout, stderr string, status int) {
	var out, errOut strings.Builder
	c := &cli.Console{Out: &out, Err: &errOut, Now: time.Now}
	command := &cobra.Command{SilenceErrors: true, SilenceUsage: true}
	command.AddCommand(SweepCommand(c, odradekSim), PlayCommand(c, odradekSim))
	command.SetArgs(strings.Fields(line)[2:])
	status = report(&errOut, command.ExecuteContext(t.Context()))
	return out.String(), errOut.String(), status
}

var odradekSim = Program{Command: "odradek sim"}

func report(stderr io.Writer, err error) (status int) {
	return cli.ReportWith(stderr, "odradek", err, cli.ExplainSystem)
}

func expectText(t *testing.T, got string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(got, part) {
			t.Errorf("%q is missing from:\n%s", part, got)
		}
	}
}

func read(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	suite.NoError(t, err)
	return string(text)
}

func TestSweepExitStatus(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, c := range []struct {
		lastLine, flags, want string
		status                int
	}{
		{"", "--plot p.svg", "One seed gives no confidence intervals", 0},
		{"expect lost == 1", "--csv", "unmet expectation", 1},
		{"pause 1 for 500ms\nproduce p t b", "--csv", "omits stalls", 0},
		{"drop produce count=2\nsend p t b\nwait 50ms", "", "only 1 of 2", 0},
		{"latency 5ms", "--vary latency=0,1ms", "Line 5 replaces", 0},
		{"wait lost == 1 within=1s", "--json", "1 of 1 runs failed", 1},
		{"", "--vary acks=1,2", "with acks=2", 2},
		{"", "--vary akcs=1", "did you mean acks", 2},
		{"", "--measure throughput", "latency-p99", 2},
		{"", "--seeds 0-3", "positive", 2},
		{"", "--csv --json", "either", 2},
		{"", "--csv out.csv", "standard output", 2},
		{"", "--runs s", "the scenario", 2},
		{"", "--runs 50", "--seeds 1-50", 2},
		{"", "--plot p.png", ".svg", 2},
		{"", "--plot absent/p.svg", "absent", 2},
		{"", "--plot p.svg --vary retries=1,2,3,4,5,6,7,8,9,10 --vary acks=1", "9 series", 2},
	} {
		suite.NoError(t, os.WriteFile("s", []byte(sweepOneRecord+c.lastLine), 0o666))
		stdout, stderr, status := executeSweep(t, "odradek sim sweep s --seeds 1 "+c.flags)
		if status != c.status || !strings.Contains(stdout+stderr, c.want) {
			t.Errorf("%+v: status %d\n%s%s", c, status, stdout, stderr)
		}
	}
}

func TestInterruptionWhileReadingTheScenario(t *testing.T) {
	in, writer := io.Pipe()
	defer writer.Close()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	c := &cli.Console{In: in, Out: io.Discard, Err: io.Discard, Now: time.Now}
	for _, command := range []*cobra.Command{SweepCommand(c, odradekSim), PlayCommand(c, odradekSim)} {
		command.SetArgs([]string{"-"})
		command.SetOut(io.Discard)
		command.SetErr(io.Discard)
		status := report(io.Discard, command.ExecuteContext(ctx))
		if status != cli.ExitInterrupted {
			t.Errorf("%s: status %d", command.Name(), status)
		}
	}
}

func TestReplayCommandRepeatsTheRun(t *testing.T) {
	t.Chdir(t.TempDir())
	suite.NoError(t, os.WriteFile("s", []byte(sweepOneRecord), 0o666))
	executeSweep(t, "odradek sim sweep s --set acks=1 --vary latency=0,9ms --seeds 4-5 --runs r.jsonl")
	hashes := map[string]bool{}
	for line := range strings.Lines(read(t, "r.jsonl")) {
		var run, replayed struct{ Hash, Replay string }
		suite.NoError(t, json.Unmarshal([]byte(line), &run))
		stdout, _, _ := executeSweep(t, run.Replay+" --json")
		suite.NoError(t, json.Unmarshal([]byte(stdout), &replayed))
		if replayed.Hash != run.Hash {
			t.Errorf("%s: hash %s, want %s", run.Replay, replayed.Hash, run.Hash)
		}
		hashes[run.Hash] = true
	}
	if len(hashes) != 4 {
		t.Errorf("%d different runs, want 4", len(hashes))
	}
}

// TestManual checks the output and the plot of each page's first example. -rewrite updates them.
func TestManual(t *testing.T) {
	if !script.Rewriting() {
		suite.LongOnly(t)
	}
	t.Chdir("../../../examples/scenarios")
	checkExample(t, "../../docs/lab/experiments.md", "../../docs/images/sweep.svg")
	t.Chdir("../variants")
	checkExample(t, "../../docs/lab/your-own-rule.md", "../../docs/images/variants.svg")
}

func checkExample(t *testing.T, page, image string) {
	before, rest, _ := strings.Cut(read(t, page), "\n$ ")
	line, rest, _ := strings.Cut(rest, "\n")
	_, after, _ := strings.Cut(rest, "```")
	plot := filepath.Join(t.TempDir(), "plot.svg")
	stdout, stderr, status := executeSweep(t, line+" --plot "+plot)
	if status != 0 {
		t.Fatal(stdout, stderr)
	}
	script.Check(t, page, before+"\n$ "+line+"\n"+stdout+"```"+after)
	script.Check(t, image, read(t, plot))
}
