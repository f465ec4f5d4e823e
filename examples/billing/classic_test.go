//go:build synctests

package main

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/sim/simtest"
)

type classicBug struct {
	name          string
	run           func(ctx context.Context, buggy bool, options ...kgo.Opt) error
	transactional bool
	instances     int
	faults        string
	expect        simtest.Guarantee
	// clue is the part of a record's story that shows the bug.
	clue string
}

var classicBugs = []classicBug{
	{name: "no flush", run: Asynchronous, expect: simtest.AtLeastOnce, clue: "never written"},
	{name: "acks=1", run: Acknowledged, expect: simtest.AtLeastOnce, clue: "write was acknowledged"},
	{name: "no idempotence", run: Retrying, instances: 1, faults: "broker,network",
		expect: simtest.ExactlyOnce, clue: "without idempotence"},
	{name: "offsets outside the transaction", run: Transactional, transactional: true,
		expect: simtest.ExactlyOnce, clue: "commits the transaction"},
}

func (b classicBug) check(buggy bool) func(*simtest.Cluster) error {
	app := func(ctx context.Context, in *simtest.Instance) error {
		options := connection(in)
		if b.transactional {
			options = append(options, kgo.TransactionalID(in.Name()))
		}
		return b.run(ctx, buggy, options...)
	}
	return func(c *simtest.Cluster) error {
		return c.Check(simtest.Pipeline{App: app, Instances: b.instances, Input: "orders",
			Output: "invoices", Expect: b.expect, Settle: 10 * time.Second})
	}
}

func TestClassicBugs(t *testing.T) {
	for _, b := range classicBugs {
		t.Run(b.name, func(t *testing.T) {
			failure := simtest.Find(t, simtest.Config{Seeds: 20, Faults: b.faults}, b.check(true))
			if failure == nil {
				t.Fatal("no seed finds the bug")
			}
			t.Logf("seed %d: %v", failure.Seed, failure.Err)
			if failure.Rule != string(b.expect) || !strings.Contains(failure.Err.Error(), b.clue) {
				t.Errorf("want a violation of %s whose story has %q", b.expect, b.clue)
			}
		})
	}
}

func TestClassicFixes(t *testing.T) {
	for _, b := range classicBugs {
		t.Run(b.name, func(t *testing.T) {
			simtest.Run(t, simtest.Config{Seeds: suite.Size(3, 20), Faults: b.faults}, b.check(false))
		})
	}
}
