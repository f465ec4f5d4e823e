package nodetest_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

// connect returns a client for the topic "orders", and a context for its calls.
func connect(t *testing.T, addr string, opts ...kgo.Opt) (context.Context, *kgo.Client) {
	client, err := kgo.NewClient(append(opts, kgo.SeedBrokers(addr), kgo.DisableClientMetrics(),
		kgo.DefaultProduceTopic("orders"), kgo.MetadataMinAge(10*time.Millisecond))...)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	return ctx, client
}

func produce(t *testing.T, addr, value string, opts ...kgo.Opt) {
	t.Helper()
	ctx, client := connect(t, addr, opts...)
	defer client.Close()
	if err := client.ProduceSync(ctx, kgo.StringRecord(value)).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

func expectRecords(t *testing.T, addr string, want ...string) {
	t.Helper()
	ctx, client := connect(t, addr, kgo.ConsumeTopics("orders"), kgo.ConsumerGroup("group"))
	defer client.Close()
	var got []string
	for len(got) < len(want) && ctx.Err() == nil {
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) { got = append(got, string(r.Value)) })
	}
	if !slices.Equal(got, want) {
		t.Errorf("consumed %q, want %q", got, want)
	}
}

func TestPartitionAndHeal(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	c := nodetest.StartCluster(t, nodetest.Topic("orders", 1, "min.insync.replicas=2"))
	old := c.Leader("orders", 0)
	produce(t, c.Addr(old), "before")
	c.Partition(old)
	leader := c.Leader("orders", 0)
	if leader == old {
		t.Fatalf("isolated node %d is still the leader", old)
	}
	produce(t, c.Addr(leader), "during")
	c.Heal()
	c.WaitForISR("orders")
	expectRecords(t, c.Addr(old), "before", "during")
}

func TestClusterRestarts(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	c := nodetest.StartCluster(t, nodetest.Topic("orders", 1))
	old := c.Leader("orders", 0)
	c.Stop(old)
	produce(t, c.Addr(c.Leader("orders", 0)), "a")
	c.Restart(old)
	c.WaitForISR("orders")
	c.Kill()
	c.Restart()
	expectRecords(t, c.Addr(old), "a")
}

func TestOnlyKillLeavesAJournal(t *testing.T) {
	t.Parallel()
	c := nodetest.Start(t, nodetest.Topic("orders", 1))
	addr := c.Addr(1)
	for i, stop := range []func(...int32){c.Kill, c.Stop} {
		produce(t, addr, "a")
		stop(1)
		stop(1)
		if files, _ := os.ReadDir(filepath.Join(c.Dir(1), "journal")); (len(files) > 0) != (i == 0) {
			t.Errorf("round %d: journal files %v", i, files)
		}
		c.Restart(1)
	}
	expectRecords(t, addr, "a", "a")
}

func TestCommaInTheTestName(t *testing.T) {
	t.Parallel()
	var dir string
	t.Run("a,b", func(t *testing.T) {
		dir = nodetest.Start(t).Dir(1)
		if _, err := os.Stat(filepath.Join(dir, "meta.properties")); err != nil {
			t.Error(err)
		}
	})
	if _, err := os.Stat(dir); err == nil {
		t.Errorf("%s was not removed", dir)
	}
}

func TestLargeBatch(t *testing.T) {
	t.Parallel()
	c := nodetest.Start(t, nodetest.Topic("orders", 1),
		nodetest.Setting("message.max.bytes", "9000000"))
	produce(t, c.Addr(1), strings.Repeat("x", 5<<20), kgo.ProducerBatchMaxBytes(8<<20),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
}

func TestMisuseFailsTheTest(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	with := func(opts ...nodetest.Option) func(testing.TB) {
		return func(t testing.TB) { nodetest.Start(t, opts...) }
	}
	topic := nodetest.Topic("a", 1)
	for want, body := range map[string]func(testing.TB){
		"at least one node":      with(nodetest.Nodes(0)),
		"is set by nodetest":     with(nodetest.Setting("node.id", "7")),
		"no node 2":              with(nodetest.NodeSetting(2, "broker.rack", "a")),
		"node 2: setting shards": with(nodetest.Nodes(2), nodetest.NodeSetting(2, "shards", "x")),
		"is not name=value":      with(nodetest.Topic("a", 1, "compact")),
		"INVALID_CONFIG":         with(nodetest.Topic("a", 1, "retention.ms=x")),
		"TOPIC_ALREADY_EXISTS":   with(topic, topic),
		"has no partition 1":     func(t testing.TB) { nodetest.Start(t, topic).Leader("a", 1) },
		"topic b does not exist": func(t testing.TB) { nodetest.Start(t, topic).Leader("b", 0) },
		"ready after":            func(t testing.TB) { nodetest.Start(t); t.Errorf("prints the log") },
		"without a majority": func(t testing.TB) {
			c := nodetest.StartCluster(t)
			c.Kill()
			c.Restart(1)
		},
	} {
		if got := record(body); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func BenchmarkStart(b *testing.B)        { benchmarkStart(b, 1) }
func BenchmarkStartCluster(b *testing.B) { benchmarkStart(b, 3) }

func benchmarkStart(b *testing.B, nodes int) {
	for b.Loop() {
		c := nodetest.Start(b, nodetest.Nodes(nodes))
		b.StopTimer()
		c.Kill()
		b.StartTimer()
	}
}
