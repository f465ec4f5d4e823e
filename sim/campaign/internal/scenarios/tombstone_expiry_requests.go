package scenarios

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/client"
)

// The requests of the scenario in tombstone_expiry.go.

const (
	expiryTransactionalID = "deleter"
	// expiryTimeoutMillis is the transaction timeout. It aborts a transaction that the client failed
	// to end, well within ConvergenceTimeout.
	expiryTimeoutMillis = 15_000
)

// expiryProducer identifies the scenario's current transaction.
type expiryProducer struct {
	id    int64
	epoch int16
}

func (e *expiry) createCompacted(t *task.Task) {
	e.Create(t, false, 1, e.a, e.b, e.c)
	e.Configure(t, [][2]string{{config.CleanupPolicy, "compact,delete"}, {config.SegmentMs, "20"},
		{config.RetentionBytes, "-1"}, {config.MinCleanableDirtyRatio, "0"},
		{config.MinCompactionLagMs, "0"}, {config.DeleteRetentionMs, "10"}})
}

func (e *expiry) batchOf(b *batch.Builder, key string, value []byte) batch.Batch {
	b.Append(e.World.Clock.Wall(), []byte(key), value)
	return b.Build()
}

func (e *expiry) write(key string) { e.produce(key, []byte("value")) }

// produce commits one record. A nil value is a tombstone.
func (e *expiry) produce(key string, value []byte) {
	e.Commit("a record is committed",
		func() batch.Batch { return e.batchOf(batch.NewBuilder(), key, value) })
}

// writeUncommitted sends a node one record with acks=1.
func (e *expiry) writeUncommitted(n *harness.Node) {
	e.Do("a record is written", func(t *task.Task) {
		b := e.batchOf(batch.NewBuilder(), e.newKey(), []byte("uncommitted"))
		q := harness.ProduceOne(check.AcksLeader, e.Topic, 0, b)
		harness.Call(t, e.Client.Broker(t, n.ID), q)
	})
}

func (e *expiry) deleteRecords(before kafka.Offset) {
	q := harness.DeleteRecords(0, failoverTopic, 0, before)
	e.Do("records are deleted", func(t *task.Task) { e.CallLeader(t, e.Topic.Partition(0), q) })
}

// beginTransaction writes a key in a new transaction, under a new producer epoch.
func (e *expiry) beginTransaction(key string) {
	e.Do("a transaction begins", func(t *task.Task) {
		id := expiryTransactionalID
		init := kmsg.NewPtrInitProducerIDRequest()
		init.TransactionalID, init.TransactionTimeoutMillis = &id, expiryTimeoutMillis
		if !e.coordinate(t, init) {
			return
		}
		p := e.producer
		if !e.coordinate(t, &kmsg.AddPartitionsToTxnRequest{TransactionalID: id, ProducerID: p.id,
			ProducerEpoch: p.epoch, Topics: []kmsg.AddPartitionsToTxnRequestTopic{
				{Topic: e.Topic.Name, Partitions: []int32{0}}}}) {
			return
		}
		b := batch.NewBuilder().Producer(kafka.ProducerID(p.id), kafka.ProducerEpoch(p.epoch), 0)
		q := harness.NewProduce(check.AcksAll)
		q.Add(e.Topic, 0, e.batchOf(b.Transactional(), key, []byte("transactional")))
		q.Version, q.TransactionID = 11, &id
		e.CallLeader(t, e.Topic.Partition(0), &q.ProduceRequest)
	})
}

func (e *expiry) endTransaction(commit bool) {
	e.Do("a transaction ends", func(t *task.Task) {
		e.coordinate(t, &kmsg.EndTxnRequest{TransactionalID: expiryTransactionalID,
			ProducerID: e.producer.id, ProducerEpoch: e.producer.epoch, Commit: commit})
	})
}

// coordinate sends a request to the transaction coordinator, with retries, and reports success.
func (e *expiry) coordinate(t *task.Task, q kmsg.Request) bool {
	for deadline := t.Now().Plus(stepTimeout); t.Now() < deadline; t.Sleep(client.RetryPause) {
		code := int16(kafka.ErrNetworkException)
		conn := e.Client.TransactionCoordinator(t, expiryTransactionalID, 3)
		if conn == nil {
			continue
		}
		_, response := conn.Call(t, q)
		conn.Close()
		switch r := response.(type) {
		case *kmsg.InitProducerIDResponse:
			code, e.producer = r.ErrorCode, expiryProducer{r.ProducerID, r.ProducerEpoch}
		case *kmsg.AddPartitionsToTxnResponse:
			code = r.Topics[0].Partitions[0].ErrorCode
		case *kmsg.EndTxnResponse:
			code = r.ErrorCode
		}
		if code == 0 || !harness.IsRetriableInTxn(kafka.ErrorCode(code)) {
			return code == 0
		}
	}
	return false
}
