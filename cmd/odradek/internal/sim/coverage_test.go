package sim

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/sim/campaign"
)

// runShares runs `sim coverage --shares` and returns its standard error.
func runShares(t *testing.T, out io.Writer, arguments ...string) (string, error) {
	var stderr strings.Builder
	command := coverageCommand(&cli.Console{Out: out, Err: &stderr, Now: time.Now})
	command.SilenceErrors, command.SilenceUsage = true, true
	command.SetArgs(append(arguments, "--shares"))
	err := command.ExecuteContext(t.Context())
	return stderr.String(), err
}

func TestCoverageRejectsInvalidFlags(t *testing.T) {
	for arguments, want := range map[string]string{
		"--nodes 0":             "--nodes: 0 is not between",
		"--nodes 1,300":         "--nodes: 300 is not between",
		"--workload mixd":       "--workload: unknown workload",
		"--load f --seeds 1-10": "--load runs nothing",
	} {
		_, err := runShares(t, io.Discard, strings.Fields(arguments)...)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", arguments, err, want)
		}
	}
}

func TestCoverageCampaigns(t *testing.T) {
	defaults := []string{campaign.Model, campaign.Failover, campaign.LostWrites}
	for _, test := range []struct {
		workloads []string
		nodes     []int
		want      string
	}{
		{nil, nil, "model 1,failover 3,lost-writes 3,"},
		{nil, []int{1}, "model 1,"},
		{nil, []int{3}, "failover 3,lost-writes 3,"},
		{[]string{"failover", "failover"}, []int{1, 1}, "failover 1,"},
		{[]string{"lost-writes"}, []int{1, 3}, "lost-writes 3,"},
	} {
		r, got := &coverageRun{workloads: test.workloads, nodes: test.nodes}, ""
		for _, c := range r.campaigns(defaults, []int{1, 3}) {
			got += fmt.Sprintf("%s %d,", c.Workload, c.Nodes)
		}
		if got != test.want {
			t.Errorf("%+v: got %s", test, got)
		}
	}
}

// savedFile writes a file for --load or --save.
func savedFile(t *testing.T, text string) string {
	name := filepath.Join(t.TempDir(), "shares.jsonl")
	if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return name
}

const savedLine = `{"workload":"mixed","nodes":1,"seeds":{"first":1,"last":2},"runs":2,` +
	`"failed":1,"reached":{}}` + "\n"

func TestUnusableSavedFiles(t *testing.T) {
	for _, name := range []string{savedFile(t, ""), t.TempDir()} {
		if _, err := loadTallies([]string{savedFile(t, savedLine), name}); err == nil {
			t.Errorf("--load accepts %s", name)
		}
	}
	if _, err := openSaved(savedFile(t, savedLine[:20])); err == nil {
		t.Error("--save appends to a truncated line")
	}
}

func TestSharesWarnings(t *testing.T) {
	stderr, err := runShares(t, io.Discard, "core/log", "--load", savedFile(t, savedLine))
	for _, want := range []string{"1 of 2 runs failed", "not measured"} {
		if err != nil || !strings.Contains(stderr, want) {
			t.Errorf("got %v and %q, want %q", err, stderr, want)
		}
	}
}

func TestCoverageReportsAnEarlyInterrupt(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	command := coverageCommand(&cli.Console{Out: io.Discard, Err: io.Discard, Now: time.Now})
	command.SilenceErrors, command.SilenceUsage = true, true
	command.SetArgs([]string{"--shares"})
	if err := command.ExecuteContext(ctx); !errors.Is(err, cli.ErrInterrupted) {
		t.Errorf("got %v", err)
	}
}

func TestScratchDirIsRemovedBeforeTheReport(t *testing.T) {
	dir, err := inScratchDir(t.Context(), func(_ context.Context, dir string) (string, error) {
		return dir, os.WriteFile(filepath.Join(dir, "runner"), nil, 0o644)
	})
	if _, missing := os.Stat(dir); err != nil || !errors.Is(missing, os.ErrNotExist) {
		t.Errorf("got %v and %v", err, missing)
	}
}
