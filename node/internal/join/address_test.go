package join

import (
	"context"
	"net"
	"testing"

	"odradek/core/metadata/config"
)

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
