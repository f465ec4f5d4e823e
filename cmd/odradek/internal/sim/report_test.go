package sim

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/dev/testkit/suite"
)

func TestReport(t *testing.T) {
	suite.LongOnly(t)
	finding := filepath.Join(t.TempDir(), "finding.json")
	err := os.WriteFile(finding, []byte(`{"format": 1, "seed": 42, "nodes": 1, "workload": "mixed",
		"branches": [{"at": 1000000000, "seed": 1}]}`), 0o666)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ flag, value, trace, want string }{
		{"--seed", "42", "5000", "event 5000 at"},
		{"--seed", "42", "99999999", "--trace 99999999 selects nothing"},
		{"--replay", finding, "", "seed 42 with 1 branch: pass"},
	} {
		var out strings.Builder
		command := runCommand(&cli.Console{Out: &out, Err: &out, Now: time.Now})
		command.SetArgs([]string{c.flag, c.value, "--trace", c.trace})
		if err := command.Execute(); err != nil || !strings.HasPrefix(out.String(), c.want) {
			t.Errorf("%+v: got %v and\n%s", c, err, &out)
		}
	}
}

func TestUnwritableOutputIsAnError(t *testing.T) {
	suite.LongOnly(t)
	reader, closed := io.Pipe()
	reader.Close()
	for _, args := range []string{"--seed 42", "--seeds 1-1000000000 --nodes 1 --json --jobs 1"} {
		command := runCommand(&cli.Console{Out: closed, Err: io.Discard, Now: time.Now})
		command.SetArgs(strings.Fields(args))
		command.SilenceUsage, command.SilenceErrors = true, true
		if err := command.Execute(); !errors.Is(err, io.ErrClosedPipe) {
			t.Errorf("%s: got %v", args, err)
		}
	}
}
