package main

import (
	"strings"
	"testing"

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
