package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"odradek/cmd/odradek/internal/clitest"
	"odradek/dev/testkit/suite"
)

// eventually repeats a command until its output matches a pattern.
func (b *testBroker) eventually(t *testing.T, line, want string) {
	t.Helper()
	suite.Eventually(t, time.Minute, func() error {
		if got := b.runLine(t, line); !regexp.MustCompile(want).MatchString(got) {
			return fmt.Errorf("%s: got %s, want %s", line, got, want)
		}
		return nil
	})
}

func TestReassignToAStoppedBrokerAndCancel(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	first := startTestBroker(t, withControllers(t)...)
	defer first.stop(t)
	first.runLine(t, "odradek topics create a --replicas 1")
	second := startTestBroker(t, append(withControllers(t), "--join", first.address)...)
	first.eventually(t, "odradek cluster wait --healthy --nodes 2 --timeout 1m", "healthy: 2 brokers")
	first.eventually(t, "odradek voters describe", "1\tleader.*\n2\tobserver")
	second.stop(t)
	first.eventually(t, "odradek cluster wait --healthy --timeout 100ms", "not healthy")

	start := "odradek reassignments start --topic a --replicas 2 --limit 1MiB"
	undo := filepath.Join(t.TempDir(), "undo.json")
	first.eventually(t, start+" --dry-run", "broker 2 is down")
	first.eventually(t, start, "confirmation required")
	first.eventually(t, start+" --yes --rollback-file "+undo, "started 1 reassignment")
	first.eventually(t, "odradek reassignments list --json", `"adding":\[2\],"removing":\[1\]`)
	first.eventually(t, "odradek reassignments wait --timeout 100ms", "timed out")
	first.eventually(t, "odradek reassignments throttle", "1048576\tall\ta")
	first.eventually(t, "odradek reassignments cancel --all --yes", "cancelled 1 reassignment")
	first.eventually(t, "odradek reassignments wait --timeout 1m --file "+undo, "are complete")
	first.eventually(t, "tty odradek reassignments throttle", "not throttled")
}

func TestPlanIsCheckedAgainstLogDirs(t *testing.T) {
	t.Parallel()
	b := startTestBroker(t)
	defer b.stop(t)
	b.runLine(t, "odradek topics create a")
	file := filepath.Join(t.TempDir(), "plan.json")
	for dir, want := range map[string]string{b.dir: "dry run", "/typo": "its log directories are"} {
		plan := `{"version":1,"partitions":[{"topic":"a","partition":0,"replicas":[1],` +
			`"log_dirs":["` + dir + `"]}]}`
		if err := os.WriteFile(file, []byte(plan), 0o600); err != nil {
			t.Fatal(err)
		}
		clitest.ExpectText(t, b.runLine(t, "odradek reassignments start --dry-run --file "+file), want)
	}
}

func TestHealthFindsAnOfflinePartitionOfAStandaloneNode(t *testing.T) {
	t.Parallel()
	b := startTestBroker(t)
	b.runLine(t, "odradek topics create a --partitions 2")
	b.runLine(t, `printf 'x\n' | odradek produce a --partition 1`)
	b.stop(t)
	// Make a-1 go offline by destroying both copies of its topic ID: the one in odradek.log-states and
	// the one in its partition.metadata. Without the ID, the broker does not open the partition.
	if err := os.Remove(filepath.Join(b.dir, "odradek.log-states")); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(b.dir, "a-1", "partition.metadata")
	if err := os.WriteFile(file, []byte("?"), 0); err != nil {
		t.Fatal(err)
	}
	b = startTestBrokerAt(t, b.dir, "127.0.0.1:0")
	defer b.stop(t)
	clitest.ExpectText(t, b.runLine(t, "tty odradek cluster health --timeout 1m"),
		"storage error for a-1", "1 offline (no leader): a-1", "exit status 1")
}

func TestMigrateCheckChangesNothing(t *testing.T) {
	t.Parallel()
	b := startTestBroker(t)
	defer b.stop(t)
	b.runLine(t, "odradek topics create a")
	file, added := filepath.Join(t.TempDir(), "server.properties"), filepath.Join(t.TempDir(), "new")
	if err := os.WriteFile(file, []byte("log.dirs="+b.dir+","+added), 0o600); err != nil {
		t.Fatal(err)
	}
	// The output includes the metadata log's end offset, so it changes if the check writes any
	// metadata.
	before := b.runLine(t, "odradek voters describe")
	line := "odradek migrate check --timeout 1m --config " + file
	clitest.ExpectText(t, b.runLine(t, "tty "+line), "broker 1: Odradek", "belongs to node 1",
		"a-0: offline while node 1 is down", "the check passed")
	clitest.ExpectText(t, b.runLine(t, line+" --strict --json"),
		`{"status":"warning","check":"availability"`, "exit status 1")
	if after := b.runLine(t, "odradek voters describe"); after != before {
		t.Errorf("the metadata log changed from %s to %s", before, after)
	}
	if _, err := os.Stat(added); err == nil {
		t.Errorf("the check created %s", added)
	}
}
