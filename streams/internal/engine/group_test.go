package engine_test

import (
	"errors"
	"fmt"
	"maps"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
	"odradek/streams"
	"odradek/streams/internal/assign"
)

func TestInstances(t *testing.T) {
	scenarios(t, map[string]func(*fixture){
		"scale out and in":           scaleOutAndIn,
		"large state warms up":       warmUp,
		"a standby takes over":       standbyTakesOver,
		"a restart fences":           restartFences,
		"local state is reused":      localStateIsReused,
		"a stop commits":             stopCommits,
		"threads and at-least-once":  threadsAtLeastOnce,
		"global tables load first":   globalTable,
		"idle input closes a window": idleAdvance,
	})
}

func scaleOutAndIn(f *fixture) {
	f.write(1500) // enough words that a store scan needs more than one page
	a := f.start(wordCount(), streams.Config{Address: "a"})
	a.awaitTasks(4, 0)
	b := f.start(wordCount(), streams.Config{Address: "b"})
	f.write(20)
	f.expectCounts()
	a.awaitTasks(2, 0)
	b.awaitTasks(2, 0)

	views := map[string]*streams.StoreView[string, int64]{"a": a.counts(), "b": b.counts()}
	all := map[string]int64{}
	var inRange []string
	for home, view := range views {
		suite.NoError(f, view.All(func(word string, count int64) bool {
			all[word] += count
			for address, view := range views {
				local := address == home
				owner, err := view.Owner(word)
				if err != nil || owner != (streams.Owner{Address: home, Local: local}) {
					f.Fatalf("%s is on %s, but %s reports %v, %v", word, home, address, owner, err)
				}
				got, _, err := view.Get(word)
				if local && got != count || !local && !errors.Is(err, streams.ErrNotLocal) {
					f.Fatalf("Get(%s) on %s = %d, %v", word, address, got, err)
				}
			}
			return true
		}))
		suite.NoError(f, view.Range("990", "993", func(word string, _ int64) bool {
			inRange = append(inRange, word)
			return true
		}))
	}
	if slices.Sort(inRange); !maps.Equal(all, f.counts) || fmt.Sprint(inRange) != "[990 991 992]" {
		f.Errorf("All found %d words, and Range %v", len(all), inRange)
	}

	a.stop()
	if _, _, err := views["a"].Get("0"); !errors.Is(err, streams.ErrUnavailable) {
		f.Errorf("Get after the stop: %v", err)
	}
	f.write(21)
	f.expectCounts()
}

func warmUp(f *fixture) {
	f.write(2*assign.LagMax + 1000)
	a := f.start(wordCount(), streams.Config{})
	f.expectCounts()
	b := f.start(wordCount(), streams.Config{})
	b.awaitLog("warmup=[1_")
	b.awaitLog("restored state")
	a.awaitTasks(2, 0)
	b.awaitTasks(2, 0)
	f.write(20)
	f.expectCounts()
}

func standbyTakesOver(f *fixture) {
	a := f.start(wordCount(), streams.Config{Standbys: 1, SessionTimeout: time.Second})
	b := f.start(wordCount(), streams.Config{Standbys: 1})
	a.awaitTasks(2, 1)
	b.awaitTasks(2, 1)
	f.write(100)
	f.await("the standbys", func() bool { return a.Metrics().Restored+b.Metrics().Restored >= 100 })
	before := b.Metrics().Restored
	f.awaitNoLag() // so that instance a leaves no transaction to time out
	a.disconnect()
	f.write(101)
	f.expectCounts()
	if restored := b.Metrics().Restored - before; restored != 0 {
		f.Errorf("the takeover restored %d records", restored)
	}
}

// restartFences starts a successor while its predecessor hangs in a transaction.
func restartFences(f *fixture) {
	hung, resume := make(chan bool, 1), make(chan bool, 1)
	defer close(resume)
	dir, copied := f.TempDir(), f.TempDir()
	f.write(3)
	f.produce("lines", "3", "")
	zombie := f.start(wordCountWith(func(line string) []string {
		if line == "" && len(hung) == 0 {
			hung <- true
			<-resume
		}
		return strings.Fields(line)
	}), streams.Config{StateDir: dir, Address: "old"})
	f.await("the handler", func() bool { return len(hung) > 0 })
	suite.NoError(f, os.CopyFS(copied, os.DirFS(dir)))
	f.start(wordCount(), streams.Config{StateDir: copied, Address: "new"})
	f.expectCounts()
	resume <- true
	zombie.expectError("delete its file instance-id")
	f.write(4)
	f.expectCounts()
}

func localStateIsReused(f *fixture) {
	config := streams.Config{StateDir: f.TempDir()}
	for range 2 {
		f.write(10)
		in := f.start(wordCount(), config)
		f.expectCounts()
		if in.stop(); in.Metrics().Restored != 0 {
			f.Errorf("restored %d records despite a snapshot", in.Metrics().Restored)
		}
	}
	other := newFixture(f.T, nodetest.Nodes(3))
	other.write(10)
	other.start(wordCount(), config).awaitLog("another cluster")
	other.expectCounts()
	topics, err := other.admin.ListTopics(f.Context(), changelogTopic)
	suite.NoError(f, err)
	if n := topics[changelogTopic].Partitions.NumReplicas(); n != 3 {
		f.Errorf("the changelog has %d replicas on 3 brokers", n)
	}
}

func stopCommits(f *fixture) {
	seen := make(chan string, 2)
	t := streams.NewTopology("app")
	from(t, "lines").Peek(func(_, line string) { seen <- line }).
		To("out", streams.String, streams.String)
	in := f.start(t, streams.Config{CommitInterval: time.Minute})
	f.write(1)
	f.await("the first commit", func() bool { return in.Metrics().Commits == 1 })
	f.write(2)
	f.await("the second record", func() bool { return len(seen) == 2 })
	in.stop()
	f.read("out", 2)
}

func threadsAtLeastOnce(f *fixture) {
	in := f.start(wordCount(), streams.Config{Threads: 2, AtLeastOnce: true})
	in.awaitTasks(4, 0)
	f.write(10)
	f.expectCounts()
	f.await("the commit", func() bool { return in.Metrics().Processed == 11 })
	for word := range f.counts {
		if n, _, err := in.counts().Get(word); n != 1 {
			f.Errorf("Get(%s) = %d, %v", word, n, err)
		}
	}
	response := httptest.NewRecorder()
	in.MetricsHandler().ServeHTTP(response, nil)
	for _, line := range []string{
		`odradek_streams_produced_records_total{application="app"} 20`,
		`odradek_streams_task_lag{application="app",task="1_1",state="running"} 0`,
	} {
		if !strings.Contains(response.Body.String(), line+"\n") {
			f.Errorf("no line %s in:\n%s", line, response.Body)
		}
	}
}

func globalTable(f *fixture) {
	f.cluster.CreateTopic("names", 3)
	t := streams.NewTopology("app")
	names := streams.FromGlobalTable(t, "names", "names", streams.String, streams.String)
	second := func(_, s string) string { return s }
	streams.JoinGlobal(from(t, "lines"), names, second, second).
		To("out", streams.String, streams.String)
	for _, key := range strings.Split("abcdef", "") {
		f.produce("names", key, "old")
		f.produce("lines", "", key)
	}
	config := streams.Config{StateDir: f.TempDir()}
	in := f.start(t, config)
	f.read("out", 6)
	in.stop()

	in = f.start(t, config)
	in.awaitTasks(2, 0)
	view, err := streams.QueryStore[string, string](in.App, "names")
	suite.NoError(f, err)
	f.produce("names", "c", "new")
	f.await("the update", func() bool { name, _, _ := view.Get("c"); return name == "new" })
	var rows string
	suite.NoError(f, view.All(func(k, v string) bool { rows += k + v[:1] + " "; return true }))
	if in.stop(); rows != "ao bo cn do eo fo " || in.Metrics().Restored != 1 {
		f.Errorf("rows are %q after restoring %d records", rows, in.Metrics().Restored)
	}
}

func idleAdvance(f *fixture) {
	const size = 50 * time.Millisecond
	t := streams.NewTopology("app")
	t.AdvanceWhenIdle(size)
	line := func(_, line string) string { return line }
	grouped := streams.GroupBy(from(t, "lines"), "lines", line, streams.String, streams.String)
	streams.WindowedBy(grouped, streams.TumblingWindows(size).Grace(0).EmitOnClose()).Count("counts").
		ToStream().To("out", streams.TimeWindowed(streams.String, size), streams.Decimal)
	f.write(1)
	f.start(t, streams.Config{})
	if count := f.read("out", 1)[0].Value; string(count) != "1" {
		f.Errorf("the window closed with %s", count)
	}
}
