package join

import (
	"context"
	"net"
	"testing"

	"odradek/core/metadata/config"
)

func TestLocalHostSkipsASeedThatDoesNotResolve(t *testing.T) {
	const unknown = "no..name:9092" // the resolver rejects it without a query
	host, err := localHost(t.Context(), []string{unknown, "127.0.0.1:9092"})
	if host != "127.0.0.1" || err != nil {
		t.Errorf("got %q, %v", host, err)
	}
	if _, err := localHost(t.Context(), []string{unknown}); err == nil {
		t.Error("found a route without any address")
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
