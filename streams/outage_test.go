package streams_test

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
	"odradek/streams"
)

// watchedApp copies the topic "in" to "out", on a network in which a test can hide brokers.
type watchedApp struct {
	*streams.App
	t       *testing.T
	cluster *nodetest.Cluster
	client  *kgo.Client
	hidden  sync.Map     // holds addresses and request keys
	blocked sync.RWMutex // the callback waits for its read lock
	failing atomic.Bool  // the callback returns a transient error
	stop    func() error
}

// lossyConn discards what is written while its address is hidden, and fails a hidden request.
type lossyConn struct {
	net.Conn
	hidden *sync.Map
}

func (c lossyConn) Write(data []byte) (int, error) {
	if _, hidden := c.hidden.Load(c.RemoteAddr().String()); hidden {
		return len(data), nil
	}
	if _, hidden := c.hidden.Load(kmsg.Key(binary.BigEndian.Uint16(data[4:]))); hidden {
		return 0, errors.Join(net.ErrClosed, c.Close())
	}
	return c.Conn.Write(data)
}

func startWatched(t *testing.T, cluster *nodetest.Cluster, config streams.Config) *watchedApp {
	w := &watchedApp{t: t, cluster: cluster}
	topology, text := streams.NewTopology("app"), streams.String
	streams.TryMapValues(streams.From(topology, "in", text, text), func(v string) (string, error) {
		w.blocked.RLock()
		defer w.blocked.RUnlock()
		if w.failing.Load() {
			return "", streams.Transient(errors.New("the service is down"))
		}
		return v, nil
	}).To("out", text, text)
	config.Bootstrap, config.StateDir = cluster.Addrs(), t.TempDir()
	config.Logger = slog.New(slog.NewTextHandler(t.Output(), nil))
	config.ClientOptions = []kgo.Opt{kgo.Dialer(
		func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, network, address)
			return lossyConn{conn, &w.hidden}, err
		})}
	var err error
	w.client, err = kgo.NewClient(kgo.SeedBrokers(cluster.Addrs()...), kgo.DisableClientMetrics(),
		kgo.RecordPartitioner(kgo.ManualPartitioner()))
	suite.NoError(w.t, err)
	t.Cleanup(w.client.Close)
	w.App, err = streams.NewApp(topology, config)
	suite.NoError(w.t, err)
	ctx, cancel := context.WithCancel(context.Background())
	result := make(chan error)
	go func() { result <- w.Run(ctx) }()
	w.stop = sync.OnceValue(func() error { cancel(); return <-result })
	t.Cleanup(func() { suite.NoError(w.t, w.stop()) })
	w.await(streams.StateRunning, http.StatusOK, "ready")
	return w
}

func (w *watchedApp) produce() {
	r := &kgo.Record{Topic: "in", Value: []byte("value")}
	suite.NoError(w.t, w.client.ProduceSync(w.t.Context(), r).FirstErr())
}

func get(handler http.Handler) (int, string) {
	page := httptest.NewRecorder()
	handler.ServeHTTP(page, httptest.NewRequest(http.MethodGet, "/", nil))
	return page.Code, page.Body.String()
}

func (w *watchedApp) await(state streams.State, status int, reason string) {
	w.t.Helper()
	suite.Eventually(w.t, time.Minute, func() error {
		code, body := get(w.ReadinessHandler())
		if m := w.Metrics(); m.State != state || code != status || !strings.Contains(body, reason) {
			return fmt.Errorf("got %d %q and %+v, want %d %q and %s", code, body, m, status, reason, state)
		}
		return nil
	})
}

func (w *watchedApp) awaitProcessed(n int64) {
	w.t.Helper()
	suite.Eventually(w.t, time.Minute, func() error {
		if m := w.Metrics(); m.Processed != n {
			return fmt.Errorf("got %+v, want %d processed records", m, n)
		}
		return nil
	})
}

func TestSlowStateListener(t *testing.T) {
	t.Parallel()
	var app atomic.Pointer[watchedApp]
	states, release := []streams.State{streams.StateStarting}, make(chan struct{})
	listener := func(from, to streams.State) {
		<-release
		if from != states[len(states)-1] || from == to {
			t.Errorf("change from %s to %s after %v", from, to, states)
		}
		states = append(states, to)
		app.Load().Metrics()
	}
	w := startWatched(t, nodetest.Start(t, nodetest.Topic("in", 1)),
		streams.Config{OnStateChange: listener})
	app.Store(w)
	unblock := sync.OnceFunc(func() { close(release) })
	defer unblock()
	w.produce()
	w.awaitProcessed(1)
	unblock()
	suite.NoError(w.t, w.stop())
	if want := []streams.State{streams.StateStarting, streams.StateRestoring, streams.StateRunning,
		streams.StateStopped}; !slices.Equal(states, want) {
		t.Errorf("the states are %v, want %v", states, want)
	}
	w.await(streams.StateStopped, http.StatusServiceUnavailable, "stopped")
}

func TestOutages(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	var running sync.WaitGroup // the cases mostly wait, so avoid t.Parallel's GOMAXPROCS limit
	for name, c := range map[string]struct {
		nodes int
		run   func(*watchedApp)
	}{
		"dead broker":        {1, deadBroker},
		"silent broker":      {1, silentBrokerDuringCommit},
		"blocked callback":   {1, blockedCallback},
		"failing callback":   {1, failingCallback},
		"failing commits":    {1, failingCommits},
		"silent leader":      {3, silentLeader},
		"silent coordinator": {3, silentCoordinator},
	} {
		running.Go(func() {
			t.Run(name, func(t *testing.T) {
				cluster := nodetest.Start(t, nodetest.Nodes(c.nodes), nodetest.Topic("in", 3),
					nodetest.Setting("offsets.topic.num.partitions", "1"),
					nodetest.Setting("transaction.state.log.num.partitions", "1"))
				w := startWatched(t, cluster, streams.Config{SessionTimeout: time.Minute})
				c.run(w)
				w.hidden.Clear()
				w.await(streams.StateRunning, http.StatusOK, "ready")
			})
		})
	}
	running.Wait()
}

func deadBroker(w *watchedApp) {
	w.cluster.Kill()
	w.await(streams.StateDisconnected, http.StatusServiceUnavailable, "cannot reach")
	_, page := get(w.MetricsHandler())
	for _, want := range []string{`_state{application="app",state="disconnected"} 1`,
		`_ready{application="app"} 0`, `task="0_0",state="disconnected"} 0`} {
		if !strings.Contains(page, want) {
			w.t.Errorf("the metrics lack %s:\n%s", want, page)
		}
	}
	w.cluster.Restart(1)
	w.produce()
	w.awaitProcessed(1)
}

func silentBrokerDuringCommit(w *watchedApp) {
	w.blocked.Lock()
	w.produce()
	w.hidden.Store(w.cluster.Addr(1), true)
	w.blocked.Unlock()
	w.await(streams.StateDisconnected, http.StatusServiceUnavailable, "cannot reach")
	w.hidden.Clear()
	w.awaitProcessed(1)
}

func blockedCallback(w *watchedApp) {
	w.blocked.Lock()
	defer w.blocked.Unlock()
	w.produce()
	w.await(streams.StateStalled, http.StatusServiceUnavailable, "a callback")
}

func failingCallback(w *watchedApp) {
	w.failing.Store(true)
	w.produce()
	w.await(streams.StateStalled, http.StatusServiceUnavailable, "task 0_0 keeps retrying")
	if m := w.Metrics(); m.Retries == 0 || m.Processed != 0 {
		w.t.Errorf("got %+v, want retries and no processed record", m)
	}
	w.failing.Store(false)
	w.awaitProcessed(1)
}

// The coordinators and the leaders respond, but no request that ends a transaction arrives.
func failingCommits(w *watchedApp) {
	w.hidden.Store(kmsg.EndTxn, true)
	w.produce()
	w.await(streams.StateStalled, http.StatusServiceUnavailable, "stalled: ")
	w.hidden.Clear()
	w.awaitProcessed(1)
}

func (w *watchedApp) coordinator() int32 {
	found := kadm.NewClient(w.client).FindGroupCoordinators(w.t.Context(), "app")["app"]
	suite.NoError(w.t, found.Err)
	return found.NodeID
}

func silentLeader(w *watchedApp) {
	leader := w.cluster.Leader("in", 0)
	if leader == w.coordinator() {
		leader = w.cluster.Leader("in", 1)
	}
	w.hidden.Store(w.cluster.Addr(leader), true)
	w.await(streams.StateDisconnected, http.StatusServiceUnavailable, "the leader of in-")
	suite.Eventually(w.t, time.Minute, func() error {
		for _, task := range w.Metrics().Tasks {
			unreachable := w.cluster.Leader("in", task.Partition) == leader
			if unreachable != (task.State == streams.StateDisconnected) {
				return fmt.Errorf("task %+v while broker %d is silent", task, leader)
			}
		}
		return nil
	})
}

func silentCoordinator(w *watchedApp) {
	w.hidden.Store(w.cluster.Addr(w.coordinator()), true)
	w.await(streams.StateDisconnected, http.StatusServiceUnavailable, "the group coordinator")
}
