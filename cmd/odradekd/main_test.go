package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/dev/testkit/suite"
	"odradek/node/version"
)

// TestMain lets the tests run the test binary as odradekd.
func TestMain(m *testing.M) {
	if os.Args[0] == "odradekd" {
		main()
	}
	m.Run()
}

func TestCommandLine(t *testing.T) {
	file := filepath.Join(t.TempDir(), "server.properties")
	suite.NoError(t, os.WriteFile(file, []byte("num.partitions=many\n"), 0o600))
	const elsewhere = "odradekd is only the broker; run `odradek serve`"
	for _, c := range []struct {
		line, variable, want string
		status               int
	}{
		{line: "--help", want: "odradekd [--config FILE]"},
		{line: "help", want: "To form a cluster"},
		{line: "--version", want: "odradekd version " + version.Current()},
		{line: "--settings", want: "num.partitions = 1"},
		{line: "--console 127.0.0.1:0", want: "--console: " + elsewhere, status: cli.ExitUsage},
		{line: "--registry=127.0.0.1:0", want: "--registry: " + elsewhere, status: cli.ExitUsage},
		{line: "--console-read-only", want: elsewhere, status: cli.ExitUsage},
		{line: "start", want: "odradekd: unexpected argument", status: cli.ExitUsage},
		{line: "serve", want: "omit it", status: cli.ExitUsage},
		{line: "server.properties", want: "with --config", status: cli.ExitUsage},
		{line: "topics list --json", want: "belong to the program odradek", status: cli.ExitUsage},
		{line: "--num.partition 4", want: "did you mean --num.partitions?", status: cli.ExitUsage},
		{line: "--quux", want: "`odradekd --settings`", status: cli.ExitUsage},
		{line: "--config " + file, want: "num.partitions", status: cli.ExitUsage},
		{variable: "ODRADEK_NUM_PARTITIONS", want: "num.partitions", status: cli.ExitUsage},
	} {
		var out suite.Log
		environment := map[string]string{c.variable: "many"}
		console := &cli.Console{Out: &out, Err: &out, Now: time.Now,
			Getenv: func(name string) string { return environment[name] }}
		status := run(t.Context(), strings.Fields(c.line), console)
		if status != c.status || !strings.Contains(out.String(), c.want) {
			t.Errorf("%+v: got status %d:\n%s", c, status, &out)
		}
	}
}
