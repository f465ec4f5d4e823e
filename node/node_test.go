package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/netio"
	"odradek/netio/loopback"
	"odradek/node/nodeopts"
)

// testConfig returns a configuration with a free port, a new directory and name=value settings.
func testConfig(t testing.TB, settings ...string) Config {
	c := Config{Settings: map[string]string{"listeners": "PLAINTEXT://127.0.0.1:0",
		"log.dirs": t.TempDir(), "shards": "2"}}
	for _, setting := range settings {
		name, value, _ := strings.Cut(setting, "=")
		c.Settings[name] = value
	}
	return c
}

func start(t testing.TB, c Config) *Node {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel() // cancelling ctx after Start must not stop the node
	n, err := Start(ctx, c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { closeNode(t, n) })
	return n
}

func closeNode(t testing.TB, n *Node) {
	t.Helper()
	if err := n.Close(); err != nil {
		t.Error(err)
	}
}

// produce writes one record and returns its offset.
func produce(t *testing.T, n *Node) int64 {
	client := suite.Must(kgo.NewClient(kgo.SeedBrokers(n.Addrs()[0]), kgo.AllowAutoTopicCreation(),
		kgo.MetadataMinAge(10*time.Millisecond)))
	defer client.Close()
	return suite.Must(client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).First()).Offset
}

func listen(t *testing.T) net.Listener {
	l := suite.Must(net.Listen("tcp", "127.0.0.1:0"))
	t.Cleanup(func() { l.Close() })
	return l
}

func TestRestartKeepsRecordsAndCloseIsIdempotent(t *testing.T) {
	checkLeaks(t)
	var log suite.Log
	c := testConfig(t, "metrics.listener=127.0.0.1:0")
	c.Logger = slog.New(slog.NewTextHandler(&log, nil))
	for want := range int64(2) {
		n := start(t, c)
		if offset := produce(t, n); offset != want {
			t.Errorf("offset %d, want %d", offset, want)
		}
		response := suite.Must(http.Get("http://" + n.MetricsAddr() + "/metrics"))
		page := string(suite.Must(io.ReadAll(response.Body)))
		response.Body.Close()
		if !strings.Contains(page, "odradek_offsets_scrape_success 1") {
			t.Errorf("metrics:\n%s", page)
		}
		var closing sync.WaitGroup
		for range 3 {
			closing.Go(func() { closeNode(t, n) })
		}
		if err := n.Wait(); err != nil {
			t.Error(err)
		}
		closing.Wait()
	}
	for text, want := range map[string]int{"stopped cleanly": 2, `"topic created" topic=orders`: 1} {
		if strings.Count(log.String(), text) != want {
			t.Errorf("want %q %d times in:\n%s", text, want, &log)
		}
	}
}

func TestStartErrors(t *testing.T) {
	checkLeaks(t)
	taken := listen(t).Addr().String()
	for _, c := range []struct {
		setting string
		kind    error
		text    string
	}{
		{"num.partition=3", ErrConfig, "num.partitions"},
		{"num.partitions=many", ErrConfig, "setting num.partitions: "},
		{"log.dirs=", ErrConfig, "log.dirs is empty"},
		{"telemetry.enable=true", ErrConfig, "metrics.listener"},
		{"listeners=PLAINTEXT://" + taken, ErrAddressInUse, taken},
		{"listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://" + taken, ErrAddressInUse, taken},
		{"metrics.listener=" + taken, ErrAddressInUse, taken},
	} {
		n, err := Start(t.Context(), testConfig(t, c.setting))
		if n != nil || !errors.Is(err, c.kind) || !strings.Contains(err.Error(), c.text) {
			t.Errorf("%s: got %v, want %v with %q", c.setting, err, c.kind, c.text)
		}
	}
	badID, badJoin := testConfig(t), testConfig(t)
	badID.ClusterID, badJoin.Join = "a b", []string{":"}
	for _, c := range []Config{badID, badJoin} {
		if _, err := Start(t.Context(), c); !errors.Is(err, ErrConfig) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestDirectoryOfAnotherNode(t *testing.T) {
	c := testConfig(t)
	closeNode(t, start(t, c))
	c.Settings["node.id"] = "7"
	_, err := Start(t.Context(), c)
	if !errors.Is(err, ErrConfig) || !strings.Contains(err.Error(), "belongs to node.id 1") {
		t.Errorf("got %v", err)
	}
}

// When Start times out while joining, its error names the cause. The test doubles the timeout until
// the first attempt to join has had time to fail.
func TestJoinTimeoutReportsTheCause(t *testing.T) {
	standalone, closed := start(t, testConfig(t)).Addrs()[0], suite.Must(loopback.FreeAddress())
	guarded := start(t, testConfig(t,
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer")).Addrs()[0]
	for target, want := range map[string]string{standalone: "is standalone",
		closed: "connection refused", guarded: "super.users"} {
		var log suite.Log
		c := testConfig(t, "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0")
		c.Join, c.Logger = []string{target}, slog.New(slog.NewTextHandler(&log, nil))
		var err error
		for timeout := 50 * time.Millisecond; !strings.Contains(fmt.Sprint(err), want); timeout *= 2 {
			ctx, cancel := context.WithTimeout(t.Context(), timeout)
			_, err = Start(ctx, c)
			cancel()
			if !errors.Is(err, context.DeadlineExceeded) || timeout > suite.WaitTimeout {
				t.Fatalf("got %v, want a timeout with %q", err, want)
			}
		}
		if !strings.Contains(err.Error(), "waiting for") ||
			strings.Contains(log.String(), "not every log") {
			t.Errorf("got %v, with the log:\n%s", err, &log)
		}
	}
}

func TestLockedDirectory(t *testing.T) {
	checkLeaks(t)
	c := testConfig(t)
	owner := start(t, c)
	ctx, cancel := context.WithCancel(t.Context())
	c.Logger = onLog("starting", cancel) // cancel at once, so that Start does not retry the lock
	if _, err := Start(ctx, c); !errors.Is(err, ErrDirectoryLocked) {
		t.Errorf("got %v", err)
	}
	produce(t, owner)
}

// onLog returns a logger that calls fn for each line that contains text.
func onLog(text string, fn func()) *slog.Logger {
	return slog.New(slog.NewTextHandler(lineFunc(func(line string) {
		if strings.Contains(line, text) {
			fn()
		}
	}), nil))
}

type lineFunc func(string)

func (f lineFunc) Write(p []byte) (int, error) { f(string(p)); return len(p), nil }

// The test lengthens the timeout until Start succeeds, so that the earlier attempts interrupt
// startup at different stages.
func TestCancelledStartLeavesAUsableDirectory(t *testing.T) {
	checkLeaks(t)
	c := testConfig(t)
	first := start(t, c)
	produce(t, first)
	closeNode(t, first)
	for timeout := time.Duration(0); ; timeout += timeout/2 + 200*time.Microsecond {
		ctx, cancel := context.WithTimeout(t.Context(), timeout)
		n, err := Start(ctx, c)
		cancel()
		if err == nil {
			if offset := produce(t, n); offset != 1 {
				t.Errorf("offset %d, want 1", offset)
			}
			closeNode(t, n)
			return
		}
		if !strings.HasPrefix(err.Error(), "start node: context deadline exceeded") {
			t.Fatalf("timeout %v: %v", timeout, err)
		}
	}
}

func TestCancelWhileWaitingForOtherNodes(t *testing.T) {
	checkLeaks(t)
	for _, joins := range []bool{false, true} {
		peer := listen(t)
		c := testConfig(t, "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0")
		if c.Join = []string{peer.Addr().String()}; !joins {
			c = testConfig(t, "process.roles=broker", fmt.Sprint("controller.quorum.voters=2@", peer.Addr()))
		}
		ctx, cancel := context.WithCancel(t.Context())
		go func() {
			defer cancel()
			if conn, err := peer.Accept(); err == nil {
				t.Cleanup(func() { conn.Close() })
			}
		}()
		if _, err := Start(ctx, c); !errors.Is(err, context.Canceled) {
			t.Errorf("joins %t: got %v", joins, err)
		}
	}
}

func TestWaitReturnsFailures(t *testing.T) {
	checkLeaks(t)
	fail := func() { assert.Unreachable("injected") }
	for name, inject := range map[string]func(*env.World){
		"halt":     func(w *env.World) { w.Halt(errors.New("injected")) },
		"callback": func(*env.World) { fail() },
		"task":     func(w *env.World) { w.Loop.Spawn("test", func(*task.Task) { fail() }) },
		"worker": func(w *env.World) {
			w.Loop.Spawn("test", func(t *task.Task) { w.OnWorker(t, fail) })
		},
	} {
		worlds := make(chan *env.World, 2)
		ctx := nodeopts.With(t.Context(), nodeopts.Options{Boot: func(w *env.World) { worlds <- w }})
		n, w := suite.Must(Start(ctx, testConfig(t))), <-worlds
		w.Network.(*netio.Shard).Post(func() { inject(w) })
		if err := n.Wait(); !strings.Contains(fmt.Sprint(err), "injected") || n.Close() != err {
			t.Errorf("%s: Wait returned %v, Close %v", name, err, n.Close())
		}
	}
}

// Joining nodes reserve different IDs, and a node whose address is already registered gets the
// registered ID. The cluster starts as one node that is the only entry of controller.quorum.voters.
func TestJoin(t *testing.T) {
	checkLeaks(t)
	controller := suite.Must(loopback.FreeAddress())
	first := start(t, testConfig(t, "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://"+controller,
		"controller.quorum.voters=1@"+controller))
	for _, c := range [][2]string{{"127.0.0.1:0", "2"}, {"127.0.0.1:0", "3"},
		{first.Addrs()[0], "1"}} {
		r := &runner{config: testConfig(t, "listeners=PLAINTEXT://"+c[0]+",CONTROLLER://127.0.0.1:0")}
		r.config.Join = first.Addrs()
		if err := r.configure(t.Context()); err != nil || fmt.Sprint(r.node.NodeID) != c[1] {
			t.Errorf("%s: node ID %d, want %s: %v", c[0], r.node.NodeID, c[1], err)
		}
	}
	c := testConfig(t, "process.roles=broker")
	c.Join = []string{loopback.MustFreeAddress(t), controller, first.Addrs()[0]}
	start(t, c)
	client := suite.Must(kgo.NewClient(kgo.SeedBrokers(first.Addrs()...)))
	defer client.Close()
	if _, err := kadm.NewClient(client).CreateTopic(t.Context(), 1, 2, nil, "orders"); err != nil {
		t.Errorf("create a topic with two replicas: %v", err)
	}
}

// A join that cannot succeed with these settings fails at once, and names the mistake.
func TestJoinReportsTheWrongListener(t *testing.T) {
	suite.LongOnly(t)
	controller := loopback.MustFreeAddress(t)
	first := start(t, testConfig(t,
		"listeners=PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0,CONTROLLER://"+controller,
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,"+
			"CONTROLLER:PLAINTEXT",
		"controller.listener.names=CONTROLLER", "sasl.enabled.mechanisms=SCRAM-SHA-256"))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for address, want := range map[string]string{
		controller:       "use that node's client listener",
		first.Addrs()[1]: "requires SASL authentication",
	} {
		c := testConfig(t, "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0")
		c.Join = []string{address}
		if _, err := Start(ctx, c); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestUncleanShutdownIsNotLoggedAsClean(t *testing.T) {
	if got := stoppedMessage(true, false); strings.Contains(got, "cleanly") {
		t.Error(got)
	}
}

func BenchmarkStart(b *testing.B) {
	for b.Loop() {
		n := suite.Must(Start(b.Context(), testConfig(b)))
		b.StopTimer()
		closeNode(b, n)
		b.StartTimer()
	}
}
