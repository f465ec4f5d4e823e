package main

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"odradek/cmd/odradek/internal/clitest"
)

func TestLeftoverThrottleIsReportedAndRemoved(t *testing.T) {
	b := startTestBroker(t, append(withControllers(t),
		"--controller.quorum.voters", "1@127.0.0.1:1")...)
	b.runLine(t, "odradek topics create a -c follower.replication.throttled.replicas=*")
	b.runLine(t, "odradek configs alter brokers follower.replication.throttled.rate=500")
	clitest.ExpectText(t, b.runLine(t, "odradek cluster balance --execute"), "500 B/s is active")
	clitest.ExpectText(t, b.runLine(t, "odradek cluster balance --limit 0"), "is active")
	clitest.ExpectText(t, b.runLine(t, "odradek cluster balance --limit 0 --execute"), "is active")
	if out := b.runLine(t, "odradek cluster balance"); strings.Contains(out, "is active") {
		t.Error(out)
	}
}

func TestClusterShrinksToOneVoter(t *testing.T) {
	t.Parallel()
	first := startTestBroker(t, withControllers(t)...)
	defer first.stop(t)
	second := startTestBroker(t, append(withControllers(t), "--join", first.address)...)
	clitest.ExpectText(t, first.runLine(t, "odradek cluster remove 2 --voter-only"), "not a voter")
	third := startTestBroker(t, append(withControllers(t), "--join", first.address)...)
	// Voter changes and fencing are asynchronous.
	retry := func(line, want string) {
		t.Helper()
		for deadline := time.Now().Add(time.Minute); ; {
			got := first.runLine(t, line)
			if regexp.MustCompile(want).MatchString(got) {
				return
			}
			if time.Now().After(deadline) {
				t.Fatalf("%s: got %s, want %s", line, got, want)
			}
		}
	}
	retry("tty odradek cluster health", "Controllers: 1.*, 2.*, 3.*tolerates")
	third.stop(t)
	retry("odradek cluster remove 3", "removed node 3")
	clitest.ExpectText(t, first.runLine(t, "odradek cluster remove 2"), "--voter-only")
	retry("odradek cluster remove 2 --voter-only", "removed node 2 from the voter set")
	second.stop(t)
	retry("odradek cluster remove 2", "removed node 2\n")
	retry("odradek cluster health --json", `"quorum":true,"healthy":true`)
}
