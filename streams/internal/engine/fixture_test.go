package engine_test

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
	"odradek/streams"
)

const (
	// waitMax bounds every wait.
	waitMax = suite.WaitTimeout

	changelogTopic = "app-counts-changelog"
	repartition    = "app-words-repartition"
)

// fixture is a cluster and a client.
type fixture struct {
	*testing.T
	cluster *nodetest.Cluster
	client  *kgo.Client
	admin   *kadm.Client
	counts  map[string]int64 // expected counts of the words that write produced
}

// newFixture starts a cluster that has the topic "lines".
func newFixture(t *testing.T, options ...nodetest.Option) *fixture {
	f := &fixture{T: t, counts: map[string]int64{}}
	f.cluster = nodetest.Start(t, append(options, nodetest.Topic("lines", 2),
		nodetest.Setting("offsets.topic.num.partitions", "1"),
		nodetest.Setting("transaction.state.log.num.partitions", "1"),
		nodetest.Setting("flush.policy", "background"),
		nodetest.Setting("group.min.session.timeout.ms", "100"))...)
	f.client = f.newClient()
	f.admin = kadm.NewClient(f.client)
	return f
}

// scenarios runs subtests concurrently, each with its own cluster. It avoids t.Parallel for them,
// because they mostly wait and t.Parallel runs only one test per CPU.
func scenarios(t *testing.T, all map[string]func(*fixture)) {
	t.Parallel()
	var running sync.WaitGroup
	for name, scenario := range all {
		running.Go(func() { t.Run(name, func(t *testing.T) { scenario(newFixture(t)) }) })
	}
	running.Wait()
}

func (f *fixture) newClient(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(f.cluster.Addrs()...),
		kgo.MetadataMinAge(10*time.Millisecond))...)
	suite.NoError(f, err)
	f.Cleanup(client.Close)
	return client
}

func (f *fixture) succeed(_ any, err error) {
	f.Helper()
	suite.NoError(f, err)
}

// await polls until done returns true.
func (f *fixture) await(what string, done func() bool) {
	f.Helper()
	suite.Await(f, waitMax, what, done)
}

func (f *fixture) produce(topic, key, value string) {
	f.Helper()
	r := &kgo.Record{Topic: topic, Key: []byte(key), Value: []byte(value)}
	suite.NoError(f, f.client.ProduceSync(f.Context(), r).FirstErr())
}

// write produces a line of the words "0" to "n-1".
func (f *fixture) write(n int) {
	var words []string
	for i := range n {
		words = append(words, strconv.Itoa(i))
		f.counts[words[i]]++
	}
	f.produce("lines", strconv.Itoa(n), strings.Join(words, " "))
}

// read returns at least n committed records from the start of a topic.
func (f *fixture) read(topic string, n int) (records []*kgo.Record) {
	f.Helper()
	client := f.newClient(kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.FetchMaxWait(50*time.Millisecond))
	defer client.PurgeTopicsFromClient(topic)
	ctx, cancel := context.WithTimeout(f.Context(), waitMax)
	defer cancel()
	for len(records) < n {
		if records = append(records, client.PollFetches(ctx).Records()...); ctx.Err() != nil {
			f.Fatalf("%s has %d records, want %d", topic, len(records), n)
		}
	}
	return records
}

// expectCounts checks that the output counts each word from 1 to its total, without a repeat.
func (f *fixture) expectCounts() {
	f.Helper()
	total, got := 0, map[string]int64{}
	for _, n := range f.counts {
		total += int(n)
	}
	for _, r := range f.read("counts", total) {
		word := string(r.Key)
		if got[word]++; string(r.Value) != strconv.FormatInt(got[word], 10) {
			f.Fatalf("update %d of word %s is %s", got[word], word, r.Value)
		}
	}
	if !maps.Equal(got, f.counts) {
		f.Fatalf("counts are %v, want %v", got, f.counts)
	}
}

func wordCount() *streams.Topology { return wordCountWith(strings.Fields) }

func wordCountWith(split func(string) []string) *streams.Topology {
	t := streams.NewTopology("app")
	words := streams.FlatMapValues(from(t, "lines"), split)
	word := func(_, word string) string { return word }
	streams.GroupBy(words, "words", word, streams.String, streams.String).
		Count("counts").ToStream().To("counts", streams.String, streams.Decimal)
	return t
}

func from(t *streams.Topology, topic string) *streams.Stream[string, string] {
	return streams.From(t, topic, streams.String, streams.String)
}

// instance is a running App.
type instance struct {
	*streams.App
	f                  *fixture
	cancel, disconnect context.CancelFunc
	done               chan struct{}
	err                error
	log                suite.Log
}

// start runs an instance. By default its session never expires within a test.
func (f *fixture) start(t *streams.Topology, c streams.Config) *instance {
	ctx, cancel := context.WithCancel(context.Background())
	network, disconnect := context.WithCancel(context.Background())
	in := &instance{f: f, cancel: cancel, disconnect: disconnect, done: make(chan struct{})}
	c.Bootstrap, c.StateDir = f.cluster.Addrs(), cmp.Or(c.StateDir, f.TempDir())
	c.SessionTimeout = cmp.Or(c.SessionTimeout, 2*waitMax)
	c.CommitInterval = cmp.Or(c.CommitInterval, 10*time.Millisecond)
	c.Logger = slog.New(slog.NewTextHandler(&in.log, nil))
	dial := func(_ context.Context, protocol, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(network, protocol, address)
		if err == nil {
			context.AfterFunc(network, func() { conn.Close() })
		}
		return conn, err
	}
	c.ClientOptions = append(c.ClientOptions, kgo.Dialer(dial))
	in.App, in.err = streams.NewApp(t, c)
	suite.NoError(f, in.err)
	go func() {
		defer close(in.done)
		in.err = in.Run(ctx)
	}()
	f.Cleanup(func() {
		cancel()
		if <-in.done; f.Failed() {
			f.Logf("Run returned %v after this log:\n%s", in.err, in.log.String())
		}
	})
	return in
}

func (in *instance) awaitLog(text string) {
	in.f.Helper()
	in.f.await("the log message "+text, func() bool { return strings.Contains(in.log.String(), text) })
}

// awaitTasks waits until the instance has exactly these tasks, none of them lagging.
func (in *instance) awaitTasks(running, standby int) {
	in.f.Helper()
	in.f.await("the tasks", func() bool {
		m, n := in.Metrics(), map[streams.State]int{}
		for _, t := range m.Tasks {
			if n[t.State]++; t.Lag > 0 {
				return false
			}
		}
		return m.State == streams.StateRunning &&
			n[streams.StateRunning] == running && n[streams.StateStandby] == standby
	})
}

func (in *instance) wait() error {
	in.f.Helper()
	in.f.await("Run to return", func() bool { return in.Metrics().State == streams.StateStopped })
	<-in.done
	return in.err
}

func (in *instance) stop() {
	in.f.Helper()
	in.cancel()
	suite.NoError(in.f, in.wait())
}

func (in *instance) expectError(text string) {
	in.f.Helper()
	if err := in.wait(); err == nil || !strings.Contains(err.Error(), text) {
		in.f.Fatalf("Run returned %v, want an error with %q", err, text)
	}
}

func (in *instance) counts() *streams.StoreView[string, int64] {
	view, err := streams.QueryStore[string, int64](in.App, "counts")
	suite.NoError(in.f, err)
	return view
}

// awaitNoLag waits until the admin client reports no lag for the group.
func (f *fixture) awaitNoLag() {
	f.Helper()
	f.await("the group's lag", func() bool {
		groups, err := f.admin.Lag(f.Context(), "app")
		return err == nil && len(groups["app"].Lag) == 2 && groups["app"].Lag.Total() == 0
	})
}
