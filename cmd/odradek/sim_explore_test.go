package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clitest"
	"odradek/dev/testkit/suite"
)

func TestExploreContinuesItsCorpus(t *testing.T) {
	suite.LongOnly(t)
	args := []string{"sim", "explore", "--dir", t.TempDir(), "--workload", "model", "--runs", "1"}
	output, _, status := runCommand(false, "", append(args, "--json")...)
	var summary struct {
		Type              string
		Runs, Transitions int
	}
	lines := strings.Split(strings.TrimSpace(output), "\n")
	if err := json.Unmarshal([]byte(lines[len(lines)-1]), &summary); err != nil ||
		status != cli.ExitOK || summary.Type != "summary" || summary.Runs != 1 ||
		summary.Transitions == 0 {
		t.Fatalf("status %d, %v: %s", status, err, output)
	}
	output, notes, _ := runCommand(false, "", args...)
	clitest.ExpectText(t, notes, "Continuing the corpus")
	clitest.ExpectText(t, output, "Features reached over time")
}

func TestReplayOfAFinding(t *testing.T) {
	path := filepath.Join(t.TempDir(), "finding.json")
	if err := os.WriteFile(path, []byte(`{"format": 1, "hash": "0", "seed": 42, "nodes": 1,
		"workload": "mixed", "branches": [{"at": 1000000000, "seed": 1, "follow": 1000000,
		"event": {"after": "mistyped", "effect": "kill"}}]}`),
		0o666); err != nil {
		t.Fatal(err)
	}
	output, notes, status := runCommand(false, "", "sim", "run", "--replay", path, "--json")
	if status != cli.ExitOK || !strings.Contains(output, `"seed":42`) {
		t.Errorf("status %d: %s%s", status, output, notes)
	}
	clitest.ExpectText(t, notes, "This run differs")
	clitest.ExpectText(t, notes, "1 second event in")
	_, notes, _ = runCommand(false, "", "sim", "run", "--replay", path, "--nodes", "3")
	clitest.ExpectText(t, notes, "cannot be used with --nodes")
}
