package config_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"odradek/core/metadata/config"
)

// TestCluster loads a Kafka configuration for a combined broker and controller.
func TestCluster(t *testing.T) {
	node, warnings := load(t, config.Sources{FileName: "server.properties", File: `
process.roles=broker,controller
node.id=2
controller.quorum.voters=3@c:9093,1@a:9093,2@b:9093
listeners=OUTSIDE://0.0.0.0:9092,INSIDE://b:9094,CONTROLLER://b:9093
listener.security.protocol.map=OUTSIDE:PLAINTEXT,INSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT
controller.listener.names=CONTROLLER
inter.broker.listener.name=INSIDE
broker.session.timeout.ms=9000
`})
	want := &config.Cluster{Roles: config.Roles{Broker: true, Controller: true},

		Voters: []config.Voter{{ID: 1, Host: "a", Port: 9093}, {ID: 2, Host: "b", Port: 9093},
			{ID: 3, Host: "c", Port: 9093}},
		Controllers: config.Listener{Name: "CONTROLLER", Host: "b", Port: 9093, AdvertisedHost: "b",
			AdvertisedPort: 9093}, Brokers: "INSIDE",
		HeartbeatMs: 250, SessionMs: 9000, ElectionMs: 400, FetchMs: 1000, BackoffMs: 500, RetryMs: 20,
		LagMs: 10000, FetchWaitMs: 500, FetchBytes: 1 << 20,
	}
	if diff := cmp.Diff(want, node.Cluster); diff != "" || len(warnings) != 0 ||
		len(node.Listeners) != 2 {
		t.Error(diff, warnings, node.Listeners)
	}
	for _, c := range []struct {
		file  string
		joins bool
	}{
		{"", false}, {"controller.listener.names=CONTROLLER", false},
		// bootstrap servers without a controller listener
		{"controller.quorum.bootstrap.servers=a:9093", false},
		{"listeners=CONTROLLER://a:9092\nlistener.security.protocol.map=CONTROLLER:PLAINTEXT", false},
		{"listeners=PLAINTEXT://a:9092,CONTROLLER://a:9093", true},
		{"listeners=A://a:9092,B://a:9093\ncontroller.listener.names=B\n" +
			"listener.security.protocol.map=A:PLAINTEXT,B:PLAINTEXT", true},
	} {
		if node, _ := load(t, config.Sources{File: c.file}); (node.Cluster != nil) != c.joins {
			t.Errorf("%q: others can join: %v", c.file, !c.joins)
		}
	}
	alone, _ := load(t, config.Sources{File: "controller.quorum.voters=1@localhost:9093"})
	if alone.Cluster != nil {
		t.Error("one voter is a cluster of several nodes")
	}
}

func TestInvalidClusterSettings(t *testing.T) {
	for _, c := range []struct{ file, want string }{
		{"controller.quorum.voters=1@a:1,b:1", "expected ID@host:port, for example 1@localhost:9093"},
		{"controller.quorum.voters=1@a:1,1@b:1", "node 1 is listed twice"},
		{"controller.quorum.voters=2@a:1,3@b:1",
			"node.id 1 is not listed, but every controller must be a voter"},
		{"controller.quorum.voters=1@a:1,3@b:1", "requires a controller listener"},
		{"controller.quorum.voters=1@a:1,3@b:1\ncontroller.listener.names=C\n" +
			"listeners=A://:1,C://:2\nlistener.security.protocol.map=A:PLAINTEXT,C:PLAINTEXT\n" +
			"inter.broker.listener.name=B", "must be one of the listeners, and not a controller listener"},
	} {
		_, _, err := config.Load(config.Sources{File: c.file})
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v", c.file, err)
		}
	}
}
