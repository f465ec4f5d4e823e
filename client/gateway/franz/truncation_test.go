package franz_test

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway/franz"
	"odradek/dev/testkit/suite"
	"odradek/node/nodetest"
)

func TestHarmless(t *testing.T) {
	if !franz.IsHarmlessTruncation(&kgo.ErrDataLoss{ConsumedTo: 12, ResetTo: 10}, 10) {
		t.Error("the loss of offsets that were never returned is reported as harmful")
	}
	for name, err := range map[string]error{
		"no error":                  nil,
		"an error code":             kerr.OffsetOutOfRange,
		"a received record is lost": &kgo.ErrDataLoss{ConsumedTo: 12, ResetTo: 9},
		"the consumer skips ahead":  &kgo.ErrDataLoss{ConsumedTo: 12, ResetTo: 20},
	} {
		if franz.IsHarmlessTruncation(err, 10) {
			t.Errorf("%s: reported as harmless", name)
		}
	}
}

func TestAbortedTransactionInALaterEpochIsNoTruncation(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	cluster := nodetest.StartCluster(t, nodetest.Topic("t", 1))
	connect := func(options ...kgo.Opt) *kgo.Client {
		client, err := kgo.NewClient(append(options, kgo.SeedBrokers(cluster.Addrs()...),
			kgo.DefaultProduceTopic("t"), kgo.MetadataMinAge(50*time.Millisecond))...)
		suite.NoError(t, err)
		t.Cleanup(client.Close)
		return client
	}

	suite.NoError(t, connect().ProduceSync(ctx, kgo.StringRecord("first")).FirstErr())
	leader := cluster.Leader("t", 0)
	cluster.Stop(leader)
	cluster.Restart(leader)
	cluster.WaitForISR("t")
	producer := connect(kgo.TransactionalID("x"))
	suite.NoError(t, producer.BeginTransaction())
	suite.NoError(t, producer.ProduceSync(ctx, kgo.StringRecord("aborted")).FirstErr())
	suite.NoError(t, producer.EndTransaction(ctx, kgo.TryAbort))
	for stable := int64(0); stable < 3; {
		listed, err := kadm.NewClient(producer).ListCommittedOffsets(ctx, "t")
		suite.NoError(t, err)
		stable = listed["t"][0].Offset
	}
	consumer := connect(kgo.ConsumeTopics("t"), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	suite.NoError(t, consumer.PollFetches(ctx).Err())

	cluster.Stop(cluster.Leader("t", 0))
	suite.NoError(t, connect().ProduceSync(ctx, kgo.StringRecord("second")).FirstErr())
	var records []*kgo.Record
	for len(records) == 0 && ctx.Err() == nil {
		fetches := consumer.PollFetches(ctx)
		suite.NoError(t, fetches.Err())
		records = fetches.Records()
	}
	if len(records) != 1 || string(records[0].Value) != "second" {
		t.Errorf("after the leader change: got %v, want only the second record", records)
	}
}
