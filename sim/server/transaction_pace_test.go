package server_test

import (
	"fmt"
	"testing"
	"time"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/internal/testing/suite"
	"odradek/sim/client"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A transaction may have to wait for the previous one to complete, but must not wait much longer
// than that, even if the coordinator is not on the partition leader's broker. The times are
// simulated and deterministic.
func TestTheNextTransactionDoesNotWaitLong(t *testing.T) {
	suite.LongOnly(t)
	c := newCluster(t, 7, false)
	c.world.RunFor(5 * time.Second)
	// longest holds the highest mean transaction time, keyed by whether the coordinator was remote.
	longest, done := map[bool]time.Duration{}, false
	c.world.AddClient("transactor", func(w *env.World) {
		w.Loop.Spawn("transact", func(on *task.Task) {
			of := c.client(w)
			defer of.Close()
			for i := range 8 {
				id := fmt.Sprint("id-", i)
				took := c.transact(on, w, of, id)
				remote := of.TransactionCoordinator(on, id, 4).Broker() != of.Leader(on, c.topic).Broker()
				longest[remote] = max(longest[remote], took)
			}
			done = true
		})
	})
	for waited := 0; !done; waited++ {
		if c.world.RunFor(time.Second); waited == 60 {
			t.Fatal("the transactions do not end")
		}
	}
	if near, far := longest[false], longest[true]; far == 0 || far > 3*near/2 {
		t.Errorf("a transaction takes %v beside its coordinator, and %v away from it", near, far)
	}
	c.end()
}

// transact commits consecutive transactions and returns their mean duration.
func (c *cluster) transact(on *task.Task, w *env.World, of *client.Client,
	id string) time.Duration {
	const transactions = 20
	var begun *kmsg.InitProducerIDResponse
	for ; begun == nil || begun.ErrorCode != 0; on.Sleep(10 * time.Millisecond) {
		if conn := of.TransactionCoordinator(on, id, 4); conn != nil {
			q := kmsg.NewPtrInitProducerIDRequest()
			q.Version, q.TransactionalID, q.TransactionTimeoutMillis = 5, &id, 60_000
			_, response := conn.Call(on, q)
			begun, _ = response.(*kmsg.InitProducerIDResponse)
		}
	}
	start, epoch := on.Now(), begun.ProducerEpoch
	for range transactions {
		b := batch.NewBuilder().Transactional().
			Producer(kafka.ProducerID(begun.ProducerID), kafka.ProducerEpoch(epoch), 0)
		b.Append(w.Clock.Wall(), nil, []byte("value"))
		write := kmsg.NewPtrProduceRequest()
		write.Version, write.TransactionID, write.Acks, write.TimeoutMillis = 13, &id, -1, 5000
		write.Topics = []kmsg.ProduceRequestTopic{{TopicID: c.topic.Topic,
			Partitions: []kmsg.ProduceRequestTopicPartition{{Records: b.Build()}}}}
		_, written := of.Leader(on, c.topic).Call(on, write)
		end := kmsg.NewPtrEndTxnRequest()
		end.Version, end.TransactionalID, end.Commit = 5, id, true
		end.ProducerID, end.ProducerEpoch = begun.ProducerID, epoch
		_, response := of.TransactionCoordinator(on, id, 4).Call(on, end)
		ended := response.(*kmsg.EndTxnResponse)
		code := written.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode
		if code != 0 || ended.ErrorCode != 0 {
			c.t.Errorf("%s: Produce has the error %d, EndTxn %d", id, code, ended.ErrorCode)
		}
		epoch = ended.ProducerEpoch
	}
	return on.Now().Since(start) / transactions
}
