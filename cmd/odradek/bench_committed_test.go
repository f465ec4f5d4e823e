package main

import (
	"encoding/json"
	"strings"
	"testing"

	"odradek/cmd/internal/cli"
	"odradek/dev/testkit/suite"
)

// The benchmark reports a read rate for both kinds of consumer and deletes its topics. With --bytes
// 3MiB, reading a log takes several fetches.
func TestBenchCommitted(t *testing.T) {
	suite.LongOnly(t)
	b := startTestBroker(t)
	defer b.stop(t)
	out, errs, status := runCommandAt(b.address, false, "", "bench", "committed", "--rounds", "1",
		"--time", "20ms", "--bytes", "3MiB", "--abort-every", "2", "--json")
	lines := strings.Split(strings.TrimSpace(out), "\n")
	if status != cli.ExitOK || len(lines) != 2 {
		t.Fatalf("status %d, %s%s", status, out, errs)
	}
	for i, reader := range []string{"without transactions", "read_committed"} {
		var row struct {
			Reader         string
			BytesPerSecond int64
		}
		if json.Unmarshal([]byte(lines[i]), &row) != nil || row.Reader != reader ||
			row.BytesPerSecond <= 0 {
			t.Errorf("%s: %s", reader, lines[i])
		}
	}
	out, _, _ = runCommandAt(b.address, false, "", "topics", "list")
	if strings.Contains(out, "bench") {
		t.Errorf("left behind: %s", out)
	}
}

func TestInvalidSizeFlag(t *testing.T) {
	_, output, status := runCommandAt("", false, "", "bench", "committed", "--bytes", "2M")
	if status == cli.ExitOK || !strings.Contains(output, `"2M" is ambiguous`) {
		t.Errorf("status %d, %s", status, output)
	}
}
