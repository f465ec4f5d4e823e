package main

import (
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clitest"
	"odradek/cmd/odradek/internal/safety"
	"odradek/dev/testkit/suite"
)

// harmless lists the commands that need no safety.Guard, by reason.
var harmless = map[string]string{
	"only lists its subcommands": `odradek, security, users, tokens, acls, topics, groups, queues,
		streams, connect, connect offsets, transactions, configs, quotas, cluster, reassignments,
		leaders, voters, features, migrate, sim, jepsen, bench, kubernetes, profiles, remote,
		schemas`,
	"only reads": `users list, tokens list, acls list, acls check, topics list, topics describe,
		offsets, groups list, groups describe, queues list, queues describe, streams list,
		streams describe, connect list, connect status, connect config, connect offsets show,
		connect plugins, transactions list, transactions describe, transactions hanging,
		configs describe, quotas list, cluster describe, cluster health, cluster wait,
		cluster healing, cluster healing status,
		cluster api-versions, reassignments list, leaders describe, voters describe,
		features describe, migrate check, log-dirs, dump-log, version, kubernetes label,
		kubernetes address, profiles list, profiles show, sim why, sim play, sim sweep, remote list,
		remote describe, remote verify, schemas list, schemas get, schemas versions, schemas check,
		schemas diff, schemas export, jepsen check`,
	"presents the course, and replaces no file": `learn list, learn show, learn predict,
		learn start, learn check, learn hint, learn solution, learn exercises`,
	"only selects a profile": `profiles use`,
	"only adds": `init, security try, tokens create, tokens renew, produce,
		connect snapshot, remote download, schemas register`,
	"pauses or paces work, and discards none": `connect pause, connect resume, connect stop,
		connect restart, reassignments throttle, reassignments wait`,
	"runs a server or a consumer": `serve, console, registry, cluster start, connect run,
		connect worker, consume, queues work, sim serve, learn`,
	"deletes only a directory that was new or empty": `sim run, sim coverage, jepsen kill,
		jepsen failover, jepsen queue, jepsen streams, jepsen connect, bench idle, bench partitions,
		bench bulk, bench distance, bench replay, bench latency, bench mixed, bench traffic,
		bench growth`,
	"changes only a topic that it has created": `jepsen record`,
	"replaces only its own corpus":             `sim explore`,
	"changes only objects named odradek-bench-*": `bench records, bench commits, bench transactions,
		bench committed, bench compaction, bench quota, bench queue, bench tiered`,
}

func TestEveryCommandIsGuardedOrHarmless(t *testing.T) {
	listed := map[string]bool{}
	for _, names := range harmless {
		for name := range strings.SplitSeq(names, ",") {
			listed[strings.TrimSpace(name)] = true
		}
	}
	changes := slices.Concat(nodeChanges, connectChanges, clusterChanges, outageChanges,
		remoteChanges, repairChanges, restoreChanges, schemaChanges, healingChanges)
	for _, command := range allCommands(newRoot(cli.NewConsole())) {
		name := strings.TrimPrefix(command.CommandPath(), "odradek ")
		switch guarded := safety.Guarded(command); {
		case !command.Runnable():
		case guarded == listed[name]:
			t.Errorf("%s must either call safety.New or be listed in harmless", name)
		case guarded:
			if !slices.ContainsFunc(changes, func(c guardedChange) bool {
				return strings.HasPrefix(c.line+" ", name+" ")
			}) {
				t.Errorf("%s needs a guardedChange in safety_changes_test.go", name)
			}
		case command.Flag("dry-run") != nil, command.Flag("yes") != nil, command.Flag("execute") != nil:
			t.Errorf("%s defines its own safety flags; use safety.New", name)
		}
		delete(listed, name)
	}
	for name := range listed {
		t.Errorf("harmless lists %q, which is not a command", name)
	}
}

// typist answers a prompt.
type typist func() string

func (f typist) Read(p []byte) (int, error) { return copy(p, f()+"\n"), io.EOF }

// runAtPrompt runs a command on a terminal, and calls answer if it prompts.
func (b *testBroker) runAtPrompt(t *testing.T, line string, answer typist) string {
	return b.runWithInput(t, line, answer, true)
}

func (b *testBroker) runWithInput(t *testing.T, line string, in io.Reader, terminal bool) string {
	out, err := newWatchedBuffer(), newWatchedBuffer()
	status := run(t.Context(), splitWords(line), &cli.Console{In: in, Out: out, Err: err,
		InTerminal: terminal, ErrTerminal: terminal, Now: time.Now, Getenv: func(name string) string {
			return map[string]string{cli.BootstrapVariable: b.address,
				"XDG_CONFIG_HOME": filepath.Dir(strings.Split(b.dir, ",")[0])}[name]
		}})
	return showRun(out.String(), err.String(), status)
}

// guardedChange is a use of a guarded command.
type guardedChange struct {
	line string
	// shown is part of the change's description. It is empty if the change needs no confirmation.
	shown string
	// observer is a command whose output the change affects.
	observer string
}

// countdown matches the setting that the controller lowers during a maintenance pause.
var countdown = regexp.MustCompile(`(cluster\.healing\.pause\.ms)\t[1-9]\d*`)

// checkChanges makes the changes in order. Before each, it checks that a dry run and a declined
// prompt describe the change and do not make it.
func (b *testBroker) checkChanges(t *testing.T, changes []guardedChange, placeholders ...string) {
	expand := strings.NewReplacer(placeholders...).Replace
	for _, c := range changes {
		line := expand(c.line)
		// The input is for commands that read a password.
		piped := func(line string) string {
			return b.runWithInput(t, line, strings.NewReader("pw"), false)
		}
		observe := func() string { return countdown.ReplaceAllString(piped(expand(c.observer)), "$1") }
		before := observe()
		expect := func(output string, succeeds bool, texts ...string) {
			t.Helper()
			if clitest.ExpectText(t, output, texts...); strings.Contains(output, "exit status") == succeeds {
				t.Fatalf("%s:\n%s", line, output)
			}
		}
		expect(piped(strings.TrimSuffix(line, " --execute")+" --dry-run --yes"), true, c.shown)
		prompts := c.shown != "" && !strings.Contains(line, "--password-stdin") // that needs /dev/tty
		if prompts {
			expect(b.runAtPrompt(t, line, func() string { return "n" }), false, c.shown, "Apply to ",
				"not confirmed")
		}
		if after := observe(); after != before {
			t.Fatalf("%s was not confirmed, but changed\n%s\nto\n%s", line, before, after)
		}
		if prompts {
			expect(b.runAtPrompt(t, line, func() string { return "y" }), true)
		} else {
			expect(piped(line), true)
		}
		suite.Eventually(t, time.Minute, func() error {
			if observe() == before {
				return fmt.Errorf("%s was confirmed, but did not change\n%s", line, before)
			}
			return nil
		})
	}
}

func TestChangeIsRejectedIfOutdatedAtThePrompt(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	b := startSecuredBroker(t, t.TempDir())
	do := func(lines ...string) func() { return func() { b.mustRunAll(t, lines...) } }
	b.mustRunAll(t, "topics create a", "quotas set --user ann --fetch 1MB/s",
		"acls allow ann read,all a")
	b.leaveOpen(t, "a", "one")
	for line, meanwhile := range map[string]func(){
		"quotas remove --user ann":    do("quotas set --user ann --produce 1MB/s"),
		"acls remove ann read a":      do("acls remove ann all a"),
		"transactions abort --id one": func() { b.leaveOpen(t, "a", "one") },
	} {
		output := b.runAtPrompt(t, line, func() string { meanwhile(); return "y" })
		clitest.ExpectText(t, output, "cluster at "+b.address, safety.ErrOutdated.Error())
	}
	clitest.ExpectText(t, b.runLine(t, "odradek quotas list"), "1000000\t1000000")
	clitest.ExpectText(t, b.runLine(t, "odradek acls list"), "READ")
	clitest.ExpectText(t, b.runLine(t, "odradek transactions list"), "Ongoing")
}
