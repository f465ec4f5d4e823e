package main

import (
	"encoding/json"
	"net/netip"
	"strings"
	"testing"
	"time"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/clitest"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/cmd/odradek/internal/serve"
	"odradek/core/metadata/config"
)

// Joining nodes get different IDs before any of them has registered, and a known address keeps its
// ID. The node that they join is the single entry of its voter list.
func TestJoiningNodesGetTheirIDs(t *testing.T) {
	first := startTestBroker(t, append(withControllers(t),
		"--controller.quorum.voters", "1@127.0.0.1:1")...)
	k := &connection.Connector{Bootstrap: first.address, Timeout: time.Minute, Security: &connection.Security{}}
	known := netip.MustParseAddrPort(first.address).Port()
	for _, c := range []struct {
		port uint16
		want string
	}{{2, "2"}, {3, "3"}, {known, "1"}} {
		id, err := serve.ChooseNodeID(t.Context(), k, nil, &config.Node{
			Listeners: []config.Listener{{AdvertisedHost: "127.0.0.1", AdvertisedPort: c.port}}})
		if err != nil || id != c.want {
			t.Errorf("port %d: node ID %s, want %s: %v", c.port, id, c.want, err)
		}
	}
}

func TestJoinErrorsFollowTheLogFormat(t *testing.T) {
	out, address := newWatchedBuffer(), clitest.SilentListener(t).Addr().String()
	c := &console.Console{Out: out, Err: out, Getenv: func(string) string { return "" }, Now: time.Now}
	status := run(t.Context(), append([]string{"serve", "--join", address, "--logger.format", "json",
		"--controller.quorum.voters", "1@" + address}, withControllers(t)...), c)
	clitest.ExpectText(t, out.String(), "nothing to join")
	for line := range strings.Lines(out.String()) {
		if !json.Valid([]byte(line)) || status != clierr.ExitUsage {
			t.Errorf("status %d: %s", status, line)
		}
	}
}
