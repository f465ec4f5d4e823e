package cases

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/netio/wait"
)

// The transactions write to a topic with several segments and to a compacted topic.
const (
	transactionsTopic = "in-transactions"
	compactedTopic    = "in-transactions-compacted"
)

const (
	transactionProducers = 4
	// transactionSteps is enough to fill several segments of 1 MiB, Kafka's minimum size.
	transactionSteps = 160
	// transactionGroups is the number of groups whose offsets the transactions commit.
	transactionGroups = 3
)

// transactionWriter interleaves the transactions of several producers, and leaves one transaction
// open. The transactions write to two topics and commit group offsets.
type transactionWriter struct {
	broker  string
	random  *rand.Rand
	clients []*kgo.Client
	open    []bool
}

func (w *transactionWriter) write(ctx context.Context) error {
	w.random = rand.New(rand.NewPCG(3, 4)) // fixed seed
	admin, err := kgo.NewClient(kgo.SeedBrokers(w.broker))
	if err != nil {
		return err
	}
	defer admin.Close()
	if err := createTransactionTopics(ctx, kadm.NewClient(admin)); err != nil {
		return err
	}
	w.open = make([]bool, transactionProducers)
	for i := range transactionProducers {
		client, err := kgo.NewClient(kgo.SeedBrokers(w.broker), kgo.DisableClientMetrics(),
			kgo.TransactionalID(fmt.Sprintf("writer-%d", i)), kgo.TransactionTimeout(10*time.Minute),
			kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0))
		if err != nil {
			return err
		}
		defer client.Close()
		w.clients = append(w.clients, client)
	}
	for step := range transactionSteps {
		if err := w.step(ctx, step); err != nil {
			return fmt.Errorf("step %d: %w", step, err)
		}
	}
	return w.leaveOpen(ctx)
}

func createTransactionTopics(ctx context.Context, admin *kadm.Client) error {
	segmentBytes, compact, dirtyRatio := "1048576", "compact", "0.01"
	retention := "1"
	_, err := admin.CreateTopic(ctx, 2, 1, map[string]*string{"segment.bytes": &segmentBytes},
		transactionsTopic)
	if err != nil {
		return err
	}
	_, err = admin.CreateTopic(ctx, 1, 1, map[string]*string{"segment.bytes": &segmentBytes,
		"cleanup.policy": &compact, "min.cleanable.dirty.ratio": &dirtyRatio,
		"delete.retention.ms": &retention}, compactedTopic)
	return err
}

// step writes to a random producer's transaction, and sometimes commits or aborts it.
func (w *transactionWriter) step(ctx context.Context, step int) error {
	i := w.random.IntN(transactionProducers)
	client := w.clients[i]
	if !w.open[i] {
		if err := client.BeginTransaction(); err != nil {
			return err
		}
		w.open[i] = true
	}
	if err := w.produce(ctx, client, step); err != nil {
		return err
	}
	if w.random.IntN(4) == 0 {
		if err := w.commitOffset(ctx, client, step); err != nil {
			return err
		}
	}
	if w.random.IntN(5) > 0 {
		return nil
	}
	w.open[i] = false
	return client.EndTransaction(ctx, kgo.TransactionEndTry(w.random.IntN(2) == 0))
}

func (w *transactionWriter) produce(ctx context.Context, client *kgo.Client, step int) error {
	value := make([]byte, 20_000)
	for i := range value {
		value[i] = byte(w.random.Uint32())
	}
	key := fmt.Appendf(nil, "key-%d", w.random.IntN(30))
	return client.ProduceSync(ctx,
		&kgo.Record{Topic: transactionsTopic, Partition: int32(step % 2), Key: key, Value: value},
		&kgo.Record{Topic: transactionsTopic, Partition: int32(step % 2), Key: key,
			Value: value[:w.random.IntN(100)]},
		&kgo.Record{Topic: compactedTopic, Key: key, Value: value}).FirstErr()
}

// commitOffset commits an offset of a group within the producer's transaction.
func (w *transactionWriter) commitOffset(ctx context.Context, client *kgo.Client, step int) error {
	id, epoch, err := client.ProducerID(ctx)
	if err != nil {
		return err
	}
	q := kmsg.NewPtrTxnOffsetCommitRequest()
	q.TransactionalID, _ = client.OptValue(kgo.TransactionalID).(string)
	q.Group = fmt.Sprintf("group-%d", w.random.IntN(transactionGroups))
	q.ProducerID, q.ProducerEpoch, q.Generation = id, epoch, -1
	partition := kmsg.NewTxnOffsetCommitRequestTopicPartition()
	partition.Partition, partition.Offset = int32(w.random.IntN(2)), int64(step)
	partition.Metadata = kmsg.StringPtr(fmt.Sprint("step ", step))
	topic := kmsg.NewTxnOffsetCommitRequestTopic()
	topic.Topic = transactionsTopic
	topic.Partitions = append(topic.Partitions, partition)
	q.Topics = append(q.Topics, topic)
	for {
		response, err := q.RequestWith(ctx, client)
		if err != nil {
			return err
		}
		err = kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
		if !kerr.IsRetriable(err) && !errors.Is(err, kerr.ConcurrentTransactions) {
			return err
		}
		wait.Sleep(ctx, 20*time.Millisecond)
	}
}

// leaveOpen leaves the first producer's transaction open, with a record in each partition and a
// group offset. Each of the other producers then writes one more transaction and ends it.
func (w *transactionWriter) leaveOpen(ctx context.Context) error {
	for i, client := range w.clients {
		if w.open[i] {
			if err := client.EndTransaction(ctx, kgo.TryCommit); err != nil {
				return err
			}
		}
		if err := client.BeginTransaction(); err != nil {
			return err
		}
		for partition := range 2 {
			if err := w.produce(ctx, client, partition); err != nil {
				return err
			}
		}
		if err := w.commitOffset(ctx, client, transactionSteps+i); err != nil {
			return err
		}
		if i == 0 {
			continue
		}
		if err := client.EndTransaction(ctx, kgo.TransactionEndTry(i%2 == 0)); err != nil {
			return err
		}
	}
	return nil
}
