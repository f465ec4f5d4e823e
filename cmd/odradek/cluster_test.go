package main

import (
	"strings"
	"testing"

	"odradek/cmd/odradek/internal/clitest"
	"odradek/dev/testkit/suite"
)

func TestLeftoverThrottleIsReportedAndRemoved(t *testing.T) {
	suite.LongOnly(t)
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
	suite.LongOnly(t)
	t.Parallel()
	first := startTestBroker(t, withControllers(t)...)
	defer first.stop(t)
	second := startTestBroker(t, append(withControllers(t), "--join", first.address)...)
	clitest.ExpectText(t, first.runLine(t, "odradek cluster remove 2 --voter-only"), "not a voter")
	third := startTestBroker(t, append(withControllers(t), "--join", first.address)...)
	// Poll with eventually, because voter changes and broker fencing are asynchronous.
	first.eventually(t, "tty odradek cluster health", "Controllers: 1.*, 2.*, 3.*tolerates")
	third.stop(t)
	first.eventually(t, "odradek cluster remove 3", "removed node 3")
	clitest.ExpectText(t, first.runLine(t, "odradek cluster remove 2"), "--voter-only")
	first.eventually(t, "odradek cluster remove 2 --voter-only", "removed node 2 from the voter set")
	second.stop(t)
	first.eventually(t, "odradek cluster remove 2", "removed node 2\n")
	first.eventually(t, "odradek cluster health --json", `"quorum":true,"healthy":true`)
}
