package main

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clitest"
)

func TestJoinErrorsFollowTheLogFormat(t *testing.T) {
	out, address := newWatchedBuffer(), clitest.SilentListener(t).Addr().String()
	c := &cli.Console{Out: out, Err: out, Getenv: func(string) string { return "" }, Now: time.Now}
	status := run(t.Context(), append([]string{"serve", "--join", address, "--logger.format", "json",
		"--controller.quorum.voters", "1@" + address}, withControllers(t)...), c)
	clitest.ExpectText(t, out.String(), "cannot join a cluster when")
	for line := range strings.Lines(out.String()) {
		if !json.Valid([]byte(line)) || status != cli.ExitUsage {
			t.Errorf("status %d: %s", status, line)
		}
	}
}
