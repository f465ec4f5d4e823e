package live

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/check"
	"odradek/jepsen/history/checker"
	"odradek/jepsen/history/historytest"
)

// wrapped returns a test of a script that does not exec the broker.
func wrapped(t *testing.T) (Kill, *bytes.Buffer) {
	t.Parallel()
	script := fmt.Sprintf("#!/bin/sh\n'%s' \"$@\"\nexit $?\n", buildBroker(t))
	path := filepath.Join(t.TempDir(), "wrapper")
	// A file that this process writes may be open in a forked child, and then cannot be executed.
	suite.NoError(t, os.WriteFile(path+".txt", []byte(script), 0o755), run("cp", path+".txt", path))
	file := &bytes.Buffer{}
	return Kill{Binary: path, External: true, Dir: t.TempDir(), History: file, Rounds: 2,
		Producers: 4, Partitions: 2, Seed: 1}, file
}

func TestKillReachesAWrappedBroker(t *testing.T) {
	k, file := wrapped(t)
	var lastStep string
	k.Checking = func(step string) { lastStep = step }
	result := suite.Must(k.Run(t.Context()))
	if !strings.HasPrefix(lastStep, "searching") {
		t.Errorf("the last step of the check is %q", lastStep)
	}
	if result.Verdict.Result != check.Pass || result.Searched < result.Acknowledged {
		t.Errorf("%v, with %d of %d sends searched", result.Verdict, result.Searched, result.Acknowledged)
	}
	historytest.Expect(t, file.String(), checker.Pass, "kill broker-1")
}

func TestInterruptedKillLeavesAnUndecidedHistory(t *testing.T) {
	k, file := wrapped(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	k.Progress = func(Round) { cancel() }
	if _, err := k.Run(ctx); err == nil {
		t.Fatal("the run has ignored the interrupt")
	}
	historytest.Expect(t, file.String(), checker.Undecided, `"scan"`)
}
