package worker

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway/franz"
	"odradek/connect"
	"odradek/connect/internal/control"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

const (
	// longSession never expires during a test, so a test that uses it cannot depend on session expiry.
	longSession  = time.Minute
	shortSession = 600 * time.Millisecond
	waitTimeout  = 45 * time.Second
)

// TestMain raises the default parallelism, because the tests mostly wait for heartbeats and polls.
func TestMain(m *testing.M) {
	_ = flag.Set("test.parallel", "8")
	m.Run()
}

// fixture is a broker, and the external systems of the fake connectors.
type fixture struct {
	*testing.T
	fakes
	broker *nodetest.Cluster
	log    journal
}

func newFixture(t *testing.T) *fixture {
	t.Parallel()
	f := &fixture{T: t, broker: nodetest.Start(t, nodetest.Topic("numbers", 1),
		nodetest.Setting("flush.policy", "background"),
		nodetest.Setting("offsets.topic.num.partitions", "1"),
		nodetest.Setting("transaction.state.log.num.partitions", "1"),
		nodetest.Setting("group.min.session.timeout.ms", "100"),
		nodetest.Setting("group.initial.rebalance.delay.ms", "0"))}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log("\n" + strings.Join(f.log.all(), ""))
		}
	})
	return f
}

func (f *fixture) config(id string, session time.Duration) Config {
	return Config{ID: id, SessionTimeout: session, Plugins: []connect.Plugin{f.source(), f.sink()},
		ClientOptions: []kgo.Opt{kgo.SeedBrokers(f.broker.Addrs()...)},
		Logger:        slog.New(slog.NewTextHandler(&f.log, nil)).With("worker", id)}
}

// process is a running worker or foreground run.
type process struct {
	control.Operations
	cancel func()
	wait   func() error
}

func (p process) stop() error {
	p.cancel()
	return p.wait()
}

func (f *fixture) spawn(run func(context.Context) error) process {
	ctx, cancel := context.WithTimeout(f.Context(), 4*waitTimeout)
	p := process{cancel: cancel, wait: sync.OnceValue(func() error { return run(ctx) })}
	go p.wait()
	f.Cleanup(func() { _ = p.stop() })
	return p
}

func (f *fixture) start(config Config) process {
	w, err := New(config)
	suite.NoError(f, err)
	p := f.spawn(w.Run)
	p.Operations = w.operations
	return p
}

func (f *fixture) worker(id string) process { return f.start(f.config(id, 3*time.Second)) }

func (f *fixture) gateway(ctx context.Context) *franz.Gateway {
	g, err := franz.New(ctx, slog.New(slog.DiscardHandler), kgo.SeedBrokers(f.broker.Addrs()...))
	suite.NoError(f, err)
	f.Cleanup(g.Close)
	return g
}

func (f *fixture) fails(err error, text string) {
	if f.Helper(); err == nil || !strings.Contains(err.Error(), text) {
		f.Fatalf("got error %v, want %q", err, text)
	}
}

func (f *fixture) equal(got, want any) {
	if f.Helper(); fmt.Sprint(got) != fmt.Sprint(want) {
		f.Fatalf("got %v, want %v", got, want)
	}
}

func (f *fixture) await(want any, get func() any) {
	f.Helper()
	suite.Eventually(f, waitTimeout, func() error {
		if got := get(); fmt.Sprint(got) != fmt.Sprint(want) {
			return fmt.Errorf("got %v, want %v", got, want)
		}
		return nil
	})
}

// settings parses "class key=value ...".
func settings(text string) map[string]string {
	all := map[string]string{"value.converter": "org.apache.kafka.connect.storage.StringConverter"}
	for pair := range strings.FieldsSeq("connector.class=" + text) {
		name, value, _ := strings.Cut(pair, "=")
		all[name] = value
	}
	return all
}

func replaceWith(text string) control.Edit {
	return func(map[string]string) (map[string]string, error) { return settings(text), nil }
}

func (f *fixture) put(p process, name, text string) {
	f.Helper()
	_, _, err := p.Put(f.Context(), name, "", replaceWith(text))
	suite.NoError(f, err)
}

func (f *fixture) get(p process, name string) control.Connector {
	f.Helper()
	c, err := p.Get(f.Context(), name)
	suite.NoError(f, err)
	return c
}

// awaitTasks waits for task counts such as "FAILED@a:1 RUNNING@b:2".
func (f *fixture) awaitTasks(p process, name, want string) {
	f.Helper()
	f.await("map["+want+"]", func() any {
		counts := map[string]int{}
		for _, t := range f.get(p, name).Tasks {
			counts[string(t.State)+"@"+t.Worker]++
		}
		return counts
	})
}

// produceUpTo raises the counters' limit, and checks that a source has written each number once.
func (f *fixture) produceUpTo(connector string, limit int64) {
	f.Helper()
	f.limit.Store(limit)
	client, err := kgo.NewClient(kgo.SeedBrokers(f.broker.Addrs()...), kgo.ConsumeTopics("numbers"),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	suite.NoError(f, err)
	defer client.Close()
	ctx, cancel := context.WithTimeout(f.Context(), waitTimeout)
	defer cancel()
	var next [shards]int64
	for remaining := shards * limit; remaining > 0; {
		fetches := client.PollFetches(ctx)
		suite.NoError(f, fetches.Err())
		for r := range fetches.RecordsAll() {
			var shard, number int64
			if n, _ := fmt.Sscanf(string(r.Value), connector+"/%d/%d", &shard, &number); n == 2 {
				f.equal(number, next[shard])
				next[shard]++
				remaining--
			}
		}
	}
}

// link is a worker's network, which a test can disconnect.
type link struct{ down atomic.Bool }

func (l *link) attach(config Config) Config {
	config.ClientOptions = append(config.ClientOptions, kgo.Dialer(l.dial),
		kgo.RequestTimeoutOverhead(300*time.Millisecond))
	return config
}

func (l *link) err() error {
	if l.down.Load() {
		return &net.OpError{Op: "dial", Err: errors.New("the link is down")}
	}
	return nil
}

func (l *link) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if err := l.err(); err != nil {
		return nil, err
	}
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	return linkConn{conn, l}, err
}

type linkConn struct {
	net.Conn
	link *link
}

func (c linkConn) Write(data []byte) (int, error) {
	if err := c.link.err(); err != nil {
		return 0, cmp.Or(c.Close(), err)
	}
	return c.Conn.Write(data)
}
