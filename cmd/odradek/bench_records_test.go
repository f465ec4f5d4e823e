package main

import (
	"encoding/json"
	"os"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"odradek/cmd/internal/cli"
)

// The benchmark writes and reads the requested volume and deletes its topic.
func TestBenchRecords(t *testing.T) {
	b := startTestBroker(t)
	defer b.stop(t)
	pid := 0
	if runtime.GOOS == "linux" {
		pid = os.Getpid()
	}
	out, errs, status := runCommandAt(b.address, false, "", "bench", "records", "--bytes", "1MiB",
		"--connections", "3", "--batch", "10KiB", "--record", "100", "--time", "200ms",
		"--pid", strconv.Itoa(pid), "--json")
	type row struct {
		Phase             string
		Bytes, Requests   int64
		BytesPerSecond    int64
		RequestsPerSecond int64
		ProcessorSeconds  *float64
	}
	var write, read row
	lines := strings.Split(out, "\n")
	if status != cli.ExitOK || len(lines) != 3 || json.Unmarshal([]byte(lines[0]), &write) != nil ||
		json.Unmarshal([]byte(lines[1]), &read) != nil {
		t.Fatalf("status %d, %s%s", status, out, errs)
	}
	if write.Bytes < 1<<20 || write.Bytes > 1<<20+3*10<<10 || write.Requests < 100 ||
		read.Bytes < 1<<20 || read.Requests < 3 || (write.ProcessorSeconds == nil) != (pid == 0) ||
		write.BytesPerSecond == 0 || read.RequestsPerSecond == 0 {
		t.Errorf("%s", out)
	}
	if out, _, _ := runCommandAt(b.address, false, "", "topics", "list"); out != "" {
		t.Errorf("left behind: %s", out)
	}
}
