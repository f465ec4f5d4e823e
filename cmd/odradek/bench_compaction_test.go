package main

import (
	"encoding/json"
	"strings"
	"testing"

	"odradek/cmd/internal/cli"
	"odradek/dev/testkit/suite"
)

// The benchmark finishes with one record per key and deletes its topics.
func TestBenchCompaction(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startTestBroker(t, "--log.cleaner.backoff.ms", "50")
	defer b.stop(t)
	out, errs, status := runCommandAt(b.address, false, "", "bench", "compaction", "--bytes", "1MiB",
		"--keys", "1000", "--partitions", "2", "--time", "200ms", "--rate", "100", "--json")
	var before, after struct {
		Phase   string
		Records int
		LogSize int
		P50Us   int
	}
	lines := strings.Split(out, "\n")
	if status != cli.ExitOK || len(lines) != 3 ||
		json.Unmarshal([]byte(lines[0]), &before) != nil ||
		json.Unmarshal([]byte(lines[1]), &after) != nil {
		t.Fatalf("status %d, %s%s", status, out, errs)
	}
	// Each partition also has up to four canary records, which the benchmark writes to track
	// compaction.
	if before.Records < 5000 || after.Records < 1000 || after.Records > 1000+2*4 ||
		after.LogSize*3 > before.LogSize || before.P50Us == 0 || after.P50Us == 0 {
		t.Errorf("%s", out)
	}
	if out, _, _ := runCommandAt(b.address, false, "", "topics", "list"); out != "" {
		t.Errorf("left behind: %s", out)
	}
}
