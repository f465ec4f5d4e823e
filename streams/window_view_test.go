package streams_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/netio/wait"
	"odradek/node/nodetest"
	"odradek/streams"
)

// Each run starts an instance without local state, so the second must restore the sessions from the
// changelog, although their event times are decades old.
func TestQueryWindowsAfterRestore(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	cluster := nodetest.Start(t, nodetest.Topic("in", 3),
		nodetest.Setting("group.initial.rebalance.delay.ms", "0"))
	client, err := kgo.NewClient(kgo.SeedBrokers(cluster.Addrs()...))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	for _, run := range []struct {
		seconds []int64
		want    string
	}{
		{[]int64{10, 15, 100}, "[a 10-15=2 a 100-100=1] [a 100-100=1 b 100-100=1]"},
		{[]int64{105}, "[a 10-15=2 a 100-105=2] [a 100-105=2 b 100-105=2]"},
	} {
		for _, second := range run.seconds {
			for _, key := range []string{"a", "b"} {
				r := &kgo.Record{Topic: "in", Key: []byte(key), Value: []byte("v")}
				r.Timestamp = time.Unix(second, 0)
				if err := client.ProduceSync(t.Context(), r).FirstErr(); err != nil {
					t.Fatal(err)
				}
			}
		}
		runUntilSessions(t, cluster.Addrs(), run.want)
	}
}

// runUntilSessions runs an instance until two queries return want: all sessions of key a, and the
// sessions of all keys at second 100.
func runUntilSessions(t *testing.T, bootstrap []string, want string) {
	topology := streams.NewTopology("app")
	in := streams.From(topology, "in", streams.String, streams.String).GroupByKey()
	streams.WindowedBy(in, streams.SessionWindows(10*time.Second).Grace(0).Retention(time.Hour)).
		Count("s")
	app, err := streams.NewApp(topology, streams.Config{
		Bootstrap: bootstrap, StateDir: t.TempDir(), Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := streams.QueryWindows[string, string](app, "s"); err == nil {
		t.Error("QueryWindows accepted the wrong value type")
	}
	view, err := streams.QueryWindows[string, int64](app, "s")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), suite.WaitTimeout)
	done := make(chan error)
	go func() { done <- app.Run(ctx) }()
	into := func(list *[]string) func(streams.Windowed[string], int64) bool {
		return func(w streams.Windowed[string], n int64) bool {
			*list = append(*list, fmt.Sprintf("%s %d-%d=%d", w.Key, w.Start.Unix(), w.End.Unix(), n))
			return true
		}
	}
	got := ""
	wait.Until(ctx, 5*time.Millisecond, func() bool {
		var one, all []string
		err = errors.Join(view.Fetch("a", time.Time{}, time.Time{}, into(&one)),
			view.FetchAll(time.Unix(100, 0), time.Unix(100, 0), into(&all)))
		slices.Sort(all)
		got = fmt.Sprint(one, all)
		return got == want
	})
	owner, ownerErr := view.Owner("a")
	cancel()
	if err := errors.Join(ownerErr, <-done); err != nil || !owner.Local {
		t.Errorf("owner %+v, error %v", owner, err)
	}
	if got != want {
		t.Fatalf("got %s, %v; want %s", got, err, want)
	}
}
