package main

import (
	"io"
	"net/http"
	"testing"

	"odradek/cmd/odradek/internal/clitest"
	"odradek/internal/base/suite"
)

// The quorum is dynamic, so no setting lists its voters.
func TestCommandsWithoutAQuorum(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	first := startTestBroker(t, withControllers(t)...)
	settings := append(withControllers(t), "--join", first.address)
	second := startTestBroker(t, settings...)
	third := startTestBroker(t, append(withControllers(t), "--join", first.address)...)
	first.eventually(t, "odradek cluster wait --healthy --nodes 3 --timeout 1m", "3 voters")
	url := startCommand(t, "console", "--listen", "127.0.0.1:0", "-b", first.address).
		awaitLog(t, `Console: (\S+)`)
	third.stop(t)
	second.stop(t)

	const lost = `no controller quorum: .* voters 2 \(.*\) and 3 \(.*\) are unreachable`
	waiting := startCommand(t, "cluster", "wait", "--healthy", "--nodes", "3", "-b", first.address)
	waiting.awaitLog(t, "(warning: "+lost+")")
	first.eventually(t, "odradek quotas set --user a --produce 1MiB",
		"(?s)timed out.*may still be applied.*"+lost+".*2 of the 3 voters.*exit status 1")
	response, err := http.Get(url + "/reassignments")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	page, _ := io.ReadAll(response.Body) // a truncated page fails the next check
	clitest.ExpectText(t, string(page), "no controller quorum", "2 of the 3 voters")

	startTestBrokerAt(t, second.dir, second.address, settings...)
	waiting.awaitLog(t, "(has a leader again)")
}

func TestSilentNodeIsNamed(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	address := clitest.SilentListener(t).Addr().String()
	_, output, _ := runCommandAt(address, false, "", "topics", "list", "--timeout", "200ms")
	clitest.ExpectText(t, output, "cannot connect to a broker at "+address+": timed out",
		"may be paused, or starting without a controller quorum")
}
