package main

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/netio/wait"
	"odradek/streams"
)

// label runs an application that labels each order with its customer, from a table and from a
// global table, until it has written want. It returns the error that has stopped it, as text.
func (f streamsFixture) label(want string) string {
	f.Helper()
	text := streams.String
	t := streams.NewTopology("shop")
	join := func(order string, row *string) string {
		if row == nil {
			return order + "?"
		}
		return order + *row
	}
	key := func(key, _ string) string { return key }
	orders := streams.From(t, "orders", text, text)
	named := streams.LeftJoinTable(orders, streams.FromTable(t, "names", "names", text, text),
		"join", join)
	cities := streams.FromGlobalTable(t, "cities", "cities", text, text)
	streams.LeftJoinGlobal(named, cities, key, join).To("labels", text, text)

	ctx, stop := context.WithTimeout(f.Context(), time.Minute)
	result := make(chan error, 1)
	go func() { // exits on stop
		defer stop()
		result <- streams.Run(ctx, t, streams.Config{Bootstrap: []string{f.broker.address},
			StateDir: f.TempDir(), Logger: slog.New(slog.DiscardHandler)})
	}()
	var got string
	wait.Until(ctx, 50*time.Millisecond, func() bool {
		got = strings.Join(strings.Fields(f.run("", "consume labels")), " ")
		return got == want
	})
	stop()
	if err := <-result; err != nil {
		return err.Error()
	}
	if got != want {
		f.Fatalf("the output is %q, want %q", got, want)
	}
	return ""
}

func TestStreamsRemediesForDeletedInput(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	f := streamsFixture{t, startTestBroker(t, "--group.initial.rebalance.delay.ms", "0")}
	f.broker.mustRunAll(t, "topics create orders", "topics create names", "topics create cities")
	send := func(topic, value string) {
		f.run(`{"key":"k","value":"`+value+`"}`+"\n", "produce --json "+topic)
	}
	purge := func(topic string) {
		f.broker.mustRunAll(t, "delete-records "+topic+" --before latest --yes")
	}
	runs := func(want string) {
		t.Helper()
		if err := f.label(want); err != "" {
			t.Fatal(err)
		}
	}
	const accept = "streams reset shop --accept-loss --execute"
	stops := func(cause string) {
		t.Helper()
		if err := f.label("nothing"); !strings.Contains(err, cause) || !strings.Contains(err, accept) {
			t.Fatalf("the error is %q, want %q", err, cause)
		}
	}
	send("names", "N")
	send("cities", "C")
	send("orders", "1")
	runs("1NC")
	f.expect(accept, "no deleted input to accept", "exit status 1")

	purge("names")
	send("orders", "2")
	purge("orders")
	send("orders", "3")
	stops("the offsets 1 to 1 of orders-0")
	f.expect(accept, "accept orders-0", "continues at its next start")
	runs("1NC 3NC")

	purge("cities")
	stops(`topic "cities"`)
	f.expect(accept, "accept cities")
	send("orders", "4")
	runs("1NC 3NC 4N?")

	// An acceptance does not cover a later gap.
	send("orders", "5")
	purge("orders")
	stops("the offsets 4 to 4 of orders-0")
	f.expect("streams reset shop --input orders --execute", "reset application shop")
	send("orders", "6")
	runs("1NC 3NC 4N? 6N?")

	f.expect("streams reset shop --execute", "only copy", `topic "names"`, "exit status 1")
	f.expect("streams reset shop --store names --execute", "only copy", "exit status 1")
	f.expect("streams reset shop --execute --force", "reset application shop")
	stops("a table must be built")
	f.expect(accept, "accept cities", "accept names-0")
	runs("1NC 3NC 4N? 6N? 6??")
}

func TestStreamsRemediesForExpiredTombstones(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	f := streamsFixture{t, startTestBroker(t, "--group.initial.rebalance.delay.ms", "0",
		"--log.cleaner.backoff.ms", "20")}
	f.broker.mustRunAll(t, "topics create orders", "topics create cities",
		"topics create names --config cleanup.policy=compact --config delete.retention.ms=0 "+
			"--config segment.ms=1 --config min.cleanable.dirty.ratio=0")
	send := func(topic, key, value string) {
		f.run(`{"key":"`+key+`","value":`+value+"}\n", "produce --json "+topic)
	}
	runs := func(want string) {
		t.Helper()
		if err := f.label(want); err != "" {
			t.Fatal(err)
		}
	}
	send("names", "k", `"N"`)
	send("orders", "k", `"1"`)
	runs("1N?")

	send("names", "k", "null")
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	wait.Until(ctx, 50*time.Millisecond, func() bool {
		send("names", "other", `"O"`)
		return !strings.Contains(f.run("", "consume names --json"), `"k"`)
	})
	const accept, reset = "streams reset shop --accept-loss --execute", "streams reset shop --execute"
	if err := f.label("nothing"); !strings.Contains(err, accept) || !strings.Contains(err, reset) {
		t.Fatalf("the error is %q", err)
	}
	f.expect(accept, "accept names-0", "keeps their rows")
	send("orders", "k", `"2"`)
	runs("1N? 2N?")
	f.expect(reset, "reset application shop")
	runs("1N? 2N? 1?? 2??")
}
