package server_test

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/sim/server"
)

func TestExpiredTokensAreRemovedWithoutRequests(t *testing.T) {
	s := newAdminScript(t, config.Entry{Name: config.TokenSecret, Value: "secret"})
	active, other, _ := s.roles()
	for _, lifetime := range []time.Duration{30 * time.Second, 90 * time.Second, time.Hour} {
		create := &kmsg.CreateDelegationTokenRequest{Version: 3,
			MaxLifetimeMillis: lifetime.Milliseconds()}
		if code := s.envelope(active, alice, clientHost, create); code != kafka.None {
			t.Fatalf("CreateDelegationToken: %v", code)
		}
	}
	expect := func(when string, want int) {
		t.Helper()
		if got := countTokens(other); got != want {
			t.Fatalf("%s: %d tokens, want %d", when, got, want)
		}
	}
	s.world.RunFor(time.Second)
	expect("before any has expired", 3)
	s.world.RunFor(time.Minute)
	expect("after the first check", 2)
	s.kill(active, 70*time.Second)
	expect("after the first check of a new controller", 1)
}

func countTokens(n *server.Node) (count int) {
	for range n.Shards()[0].Metadata().Tokens() {
		count++
	}
	return count
}
