package main

import (
	"encoding/json"
	"strings"
	"testing"

	"odradek/cmd/internal/cli"
	"odradek/dev/testkit/suite"
)

// The benchmark measures each of its three phases, and then deletes its topics and its quota.
func TestBenchQuota(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTestBroker(t)
	defer b.stop(t)
	out, errs, status := runCommandAt(b.address, false, "", "bench", "quota", "--rounds", "1",
		"--time", "500ms", "--rate", "200", "--limit", "2MB/s", "--connections", "1", "--json")
	lines := strings.Split(strings.TrimSpace(out), "\n")
	if status != cli.ExitOK || len(lines) != 3 {
		t.Fatalf("status %d, %s%s", status, out, errs)
	}
	for i, phase := range []string{"absent", "writes", "reads"} {
		var row struct {
			GreedyClient             string
			OthersP50Us, OthersP99Us int64
		}
		if json.Unmarshal([]byte(lines[i]), &row) != nil || row.GreedyClient != phase ||
			row.OthersP50Us <= 0 || row.OthersP99Us < row.OthersP50Us {
			t.Errorf("%s: %s", phase, lines[i])
		}
	}
	for _, what := range []string{"topics", "quotas"} {
		if out, _, _ := runCommandAt(b.address, false, "", what, "list"); out != "" {
			t.Errorf("left behind: %s", out)
		}
	}
}
