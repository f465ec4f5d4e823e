package main

import (
	"context"
	"encoding/json"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"odradek/core/metadata/config"
)

// Joining nodes get different IDs before any of them has registered, and a known address keeps its
// ID. The node that they join is the single entry of its voter list.
func TestJoiningNodesGetTheirIDs(t *testing.T) {
	first := startTestBroker(t, append(withControllers(t),
		"--controller.quorum.voters", "1@127.0.0.1:1")...)
	k := &connection{bootstrap: first.address, timeout: time.Minute, security: &security{}}
	known := netip.MustParseAddrPort(first.address).Port()
	for _, c := range []struct {
		port uint16
		want string
	}{{2, "2"}, {3, "3"}, {known, "1"}} {
		id, err := k.chooseNodeID(t.Context(), nil, &config.Node{
			Listeners: []config.Listener{{AdvertisedHost: "127.0.0.1", AdvertisedPort: c.port}}})
		if err != nil || id != c.want {
			t.Errorf("port %d: node ID %s, want %s: %v", c.port, id, c.want, err)
		}
	}
}

func TestAReplacementIsRecognizedByNameOrIP(t *testing.T) {
	lookup := func(_ context.Context, host string) []net.IP {
		return []net.IP{{127, 0, 0, map[string]byte{"a": 1, "alias": 1, "b": 2, "c": 3}[host]}}
	}
	registered := []nodeAddress{{9, "a", 8}, {1, "a", 7}, {2, "127.0.0.2", 7}, {3, "c", 7},
		{4, "127.0.0.3", 7}}
	for host, want := range map[string]int32{"127.0.0.1": 1, "b": 2, "c": 3, "127.0.0.3": 4,
		"alias": 0, "127.0.0.9": 0} {
		node := &config.Node{Listeners: []config.Listener{{AdvertisedHost: host, AdvertisedPort: 7}}}
		if id, _ := registeredID(t.Context(), node, registered, lookup); id != want {
			t.Errorf("%s: node ID %d, want %d", host, id, want)
		}
	}
}

func TestJoinErrorsFollowTheLogFormat(t *testing.T) {
	out, address := newWatchedBuffer(), silentListener(t).Addr().String()
	c := &console{out: out, err: out, getenv: func(string) string { return "" }, now: time.Now}
	status := run(t.Context(), append([]string{"serve", "--join", address, "--logger.format", "json",
		"--controller.quorum.voters", "1@" + address}, withControllers(t)...), c)
	expectText(t, out.String(), "nothing to join")
	for line := range strings.Lines(out.String()) {
		if !json.Valid([]byte(line)) || status != exitUsage {
			t.Errorf("status %d: %s", status, line)
		}
	}
}
