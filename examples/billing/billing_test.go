//go:build synctests

package main

import (
	"context"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/sim/simtest"
)

// connection is all that an application needs to run in the simulator.
func connection(in *simtest.Instance) []kgo.Opt {
	return []kgo.Opt{kgo.SeedBrokers(in.Addrs()...), kgo.Dialer(in.DialContext)}
}

func TestRight(t *testing.T) {
	app := func(ctx context.Context, in *simtest.Instance) error {
		return Right(ctx, connection(in)...)
	}
	simtest.Run(t, simtest.Config{Seeds: suite.Size(3, 20)}, func(c *simtest.Cluster) error {
		return c.Check(simtest.Pipeline{App: app, Input: "orders", Output: "invoices", Ordered: true})
	})
}

func TestWrong(t *testing.T) {
	app := func(ctx context.Context, in *simtest.Instance) error {
		return Wrong(ctx, connection(in)...)
	}
	failure := simtest.Find(t, simtest.Config{Seeds: 20}, func(c *simtest.Cluster) error {
		return c.Check(simtest.Pipeline{App: app, Input: "orders", Output: "invoices"})
	})
	if failure == nil || failure.Rule != "at-least-once" {
		t.Fatalf("the failure is %+v, want lost orders", failure)
	}
	t.Logf("seed %d: %v", failure.Seed, failure.Err)
}
