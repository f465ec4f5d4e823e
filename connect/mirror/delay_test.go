package mirror

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/connect"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

type fetchCounter struct{ atomic.Int64 }

func (c *fetchCounter) OnBrokerE2E(_ kgo.BrokerMetadata, key int16, _ kgo.BrokerE2E) {
	if key == kmsg.Fetch.Int16() {
		c.Add(1)
	}
}

func TestDelayMeter(t *testing.T) {
	t.Parallel()
	nodes := nodetest.Start(t, nodetest.Topic("t", 1),
		nodetest.Setting("transaction.state.log.num.partitions", "1"))
	ctx := t.Context()
	options := []kgo.Opt{kgo.SeedBrokers(nodes.Addrs()...)}
	var fetches fetchCounter
	source := suite.Must(dialCluster(ctx, append(options, kgo.WithHooks(&fetches))))
	defer source.Close()
	var caughtUp int64
	var m delayMeter
	key := connect.TopicPartition{Topic: "t"}
	step := func(position int64) { caughtUp = m.step(source, nextOffsets{key: position}) }
	expect := func(what string, position int64, want bool) {
		t.Helper()
		began := time.Now().UnixMilli() + 1 // after every earlier note
		suite.Await(t, time.Minute, "the clock", func() bool { return time.Now().UnixMilli() >= began })
		for range 3 { // to reach the previous note, and then a new one
			step(position)
		}
		if (caughtUp >= began) != want {
			t.Fatalf("%s: caught up at %v, began at %v", what, caughtUp, began)
		}
	}
	producer := suite.Must(kgo.NewClient(append(options, kgo.TransactionalID("p"))...))
	defer producer.Close()
	produce := func(commit kgo.TransactionEndTry, end int64) {
		suite.NoError(t, producer.BeginTransaction())
		suite.NoError(t, producer.ProduceSync(ctx, &kgo.Record{Topic: "t"}).FirstErr())
		suite.NoError(t, producer.EndTransaction(ctx, commit))
		suite.Await(t, time.Minute, "the marker", func() bool {
			ends, _ := source.Admin.ListCommittedOffsets(ctx, "t")
			return ends["t"][0].Offset == end
		})
	}

	expect("an empty log", 0, true)
	produce(kgo.TryCommit, 2)
	expect("a record to copy", 0, false)
	expect("still a record to copy", 0, false)
	if fetches.Load() != 1 {
		t.Errorf("one position was probed %d times", fetches.Load())
	}
	expect("a copied record", 2, true)
	expect("a record to copy again", 0, false)
	produce(kgo.TryAbort, 4)
	expect("an aborted record", 4, true)
	produce(kgo.TryCommit, 6)
	step(4)
	produce(kgo.TryCommit, 8)
	noted := m.partitions[key].pending.millis
	step(6)
	if caughtUp != noted {
		t.Fatalf("behind a busy source: caught up at %v, want %v", caughtUp, noted)
	}
	source.Close()
	expect("an unreachable source", 8, false)
}

func TestProbePassesCompactedOffsets(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	nodes := nodetest.Start(t, nodetest.Setting("log.cleaner.backoff.ms", "20"),
		nodetest.Topic("t", 1, "cleanup.policy=compact", "segment.ms=1", "min.cleanable.dirty.ratio=0"))
	ctx := t.Context()
	source := suite.Must(dialCluster(ctx, []kgo.Opt{kgo.SeedBrokers(nodes.Addrs()...)}))
	defer source.Close()
	d := partitionDelay{pending: goal{end: 1, millis: 1}}
	suite.Await(t, time.Minute, "the goal", func() bool {
		record := &kgo.Record{Topic: "t", Key: []byte("k"), Value: []byte("v")}
		suite.NoError(t, source.Client.ProduceSync(ctx, record).FirstErr())
		d.probe(ctx, source, connect.TopicPartition{Topic: "t"})
		return d.isAtGoal()
	})
}

func TestUncommittedRecordsAreNotCopiedYet(t *testing.T) {
	p := &partition{TopicPartition: connect.TopicPartition{Topic: "t"}}
	var g progress
	g.uncommitted = [][]span{{{partition: p, start: 3, count: 4}}, {{partition: p, start: 7}}}
	positions := nextOffsets{p.TopicPartition: 7}
	g.rewindToCommitted(positions)
	if positions[p.TopicPartition] != 3 {
		t.Errorf("got %v", positions)
	}
}
