package mirror

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
	"odradek/internal/testing/suite"
	"odradek/node/nodetest"
)

func TestDelayMeter(t *testing.T) {
	t.Parallel()
	nodes := nodetest.Start(t, nodetest.Topic("t", 1),
		nodetest.Setting("transaction.state.log.num.partitions", "1"))
	ctx := t.Context()
	options := []kgo.Opt{kgo.SeedBrokers(nodes.Addrs()...)}
	source := suite.Must(dialCluster(ctx, options))
	defer source.Close()
	var caughtUp time.Time
	task := &connect.Task{OnCaughtUp: func(at time.Time) { caughtUp = at }}
	m := newDelayMeter(task)
	step := func(position int64) { m.step(source, task, nextByPartition{{Topic: "t"}: position}) }
	expect := func(what string, position int64, want bool) {
		t.Helper()
		began := time.Now()
		for range 3 { // to reach the previous note, and then a new one
			step(position)
		}
		if caughtUp.Before(began) == want {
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
	expect("a copied record", 2, true)
	produce(kgo.TryAbort, 4)
	expect("offsets without a record to copy", 2, true)
	produce(kgo.TryCommit, 6)
	step(4)
	produce(kgo.TryCommit, 8)
	noted := m.notedAt
	step(6)
	if !caughtUp.Equal(noted) {
		t.Fatalf("behind a busy source: caught up at %v, want %v", caughtUp, noted)
	}
	source.Close()
	expect("an unreachable source", 8, false)
}

func TestUncommittedRecordsAreNotCopiedYet(t *testing.T) {
	p := &partition{TopicPartition: connect.TopicPartition{Topic: "t"}}
	var g progress
	g.uncommitted = [][]span{{{partition: p, start: 3, count: 4}}, {{partition: p, start: 7}}}
	positions := nextByPartition{p.TopicPartition: 7}
	g.rewindToCommitted(positions)
	if positions[p.TopicPartition] != 3 {
		t.Errorf("got %v", positions)
	}
}
