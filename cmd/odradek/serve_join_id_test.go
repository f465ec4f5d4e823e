package main

import (
	"net/netip"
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
		id, err := k.chooseNodeID(t.Context(), &config.Node{
			Listeners: []config.Listener{{AdvertisedHost: "127.0.0.1", AdvertisedPort: c.port}}})
		if err != nil || id != c.want {
			t.Errorf("port %d: node ID %s, want %s: %v", c.port, id, c.want, err)
		}
	}
}
