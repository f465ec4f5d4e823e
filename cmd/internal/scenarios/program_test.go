package scenarios

import (
	"encoding/json"
	"os"
	"runtime/debug"
	"strings"
	"testing"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/core/variant"
	"odradek/dev/testkit/suite"
	"odradek/lab/protocols"
)

const replicatedRecord = "nodes 3\ntopic t\nproducer p\nproduce p t a\n"

var leaderOnly = protocols.Variant{Name: "leader-only", Apply: func(p *protocols.Protocol) {
	protocols.WaiveISR(p)
	p.Commit = func(progress variant.Progress) variant.Offset { return progress.Replicas[0].Flushed }
}}

func runProgram(t *testing.T, line string, own ...protocols.Variant) (output string, status int) {
	var out strings.Builder
	c := &cli.Console{Out: &out, Err: &out, Now: time.Now}
	status = Run(t.Context(), strings.Fields(line), c, own)
	return out.String(), status
}

func TestProgramMessages(t *testing.T) {
	t.Chdir(t.TempDir())
	suite.NoError(t, os.WriteFile("s", []byte(replicatedRecord), 0o666))
	faulty := protocols.Variant{Name: "faulty", Apply: func(p *protocols.Protocol) {
		p.Commit = func(variant.Progress) variant.Offset { return 99 }
	}}
	for _, c := range []struct {
		args, want string
		status     int
	}{
		{"", "  leader-only\n", 0},
		{"help sweep", "Usage: ./mine sweep FILE", 0},
		{"play --help", "./mine play lost-write.scenario", 0},
		{"swep s", "did you mean `./mine sweep`?", 2},
		{"sweep s --seed 1", "did you mean --seeds?\nRun `./mine sweep --help`", 2},
		{"sweep s --vary variant=kafka-4,leader", "  leader-only\n", 2},
		{"sweep s --seeds 1 --vary variant=kafka-4,faulty", "Commit returned 99", 1},
		{"play s --set variant=faulty", "mine: s:2: topic t: variant faulty: Commit returned 99", 2},
	} {
		output, status := runProgram(t, "./mine "+c.args, leaderOnly, faulty)
		if status != c.status || !strings.Contains(output, c.want) {
			t.Errorf("%+v: status %d\n%s", c, status, output)
		}
	}
	output, status := runProgram(t, "./mine play s", leaderOnly, leaderOnly)
	if status != 2 || output != "mine: variant \"leader-only\": two variants have this name\n" {
		t.Errorf("status %d\n%s", status, output)
	}
}

func TestProgramReplaysItsOwnVariant(t *testing.T) {
	t.Chdir(t.TempDir())
	suite.NoError(t, os.WriteFile("s", []byte(replicatedRecord), 0o666))
	runProgram(t, "./mine sweep s --vary variant=leader-only --seeds 3 --runs r.jsonl", leaderOnly)
	var run, replayed struct{ Hash, Replay, Variant string }
	suite.NoError(t, json.Unmarshal([]byte(read(t, "r.jsonl")), &run))
	if want := "./mine play s --seed 3 --set variant=leader-only"; run.Replay != want {
		t.Fatalf("the replay command is %q, want %q", run.Replay, want)
	}
	output, _ := runProgram(t, run.Replay+" --json --html p.html --history h.jsonl", leaderOnly)
	suite.NoError(t, json.Unmarshal([]byte(output), &replayed))
	if replayed.Hash != run.Hash || replayed.Variant != leaderOnly.Name {
		t.Errorf("the replay is %+v, want the hash %s", replayed, run.Hash)
	}
	expectText(t, read(t, "h.jsonl"), run.Replay)
	expectText(t, read(t, "p.html"), "variant leader-only")
}

func TestCommandOf(t *testing.T) {
	cached := "/cache/ab/" + strings.Repeat("ab", 32) + "-d/rule"
	const linked = "/tmp/go-build123/b001/exe/rule"
	check := func(executable, mainPackage, want string) {
		t.Helper()
		build := &debug.BuildInfo{Path: mainPackage, Main: debug.Module{Path: "example.com/rule"}}
		if got := commandOf(executable, build); got != want {
			t.Errorf("%s of %s: %q, want %q", executable, mainPackage, got, want)
		}
	}
	t.Chdir(t.TempDir())
	check("rule", "example.com/rule", "rule")
	check("/my bin/rule", "example.com/rule", "'/my bin/rule'")
	check(linked, "command-line-arguments", "go run .")
	check(linked, "example.com/rule", "go run example.com/rule")
	suite.NoError(t, os.WriteFile("go.mod", nil, 0o666))
	check(linked, "example.com/rule", "go run .")
	check(cached, "example.com/rule", "go run .")
	check(cached, "example.com/rule/second", "go run example.com/rule/second")
}
