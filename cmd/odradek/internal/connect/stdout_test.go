package connect

import (
	"strings"
	"testing"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/connect/worker"
)

func TestProgressStaysOutOfPrintedRecords(t *testing.T) {
	for path, toStderr := range map[string]bool{"": true, "/dev/stdout": true, "out.txt": false} {
		var stdout, stderr strings.Builder
		var j job
		j.Config = map[string]string{"connector.class": "FileStreamSink", "file": path}
		c := progressConsole(&cli.Console{Out: &stdout, Err: &stderr, Now: time.Now}, []job{j})
		newDisplay(c, true).update(worker.Progress{Connector: "c", Running: 1})
		if stderr.Len() > 0 != toStderr || stdout.Len() > 0 == toStderr {
			t.Errorf("file=%s: stdout %q, stderr %q", path, &stdout, &stderr)
		}
	}
}
