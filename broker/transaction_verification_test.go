package broker

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/coordinator"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/wire"
)

// The leader verifies that an old client has added the partition to its transaction, unless
// transaction.partition.verification.enable is false.
func TestTransactionVerificationCanBeDisabled(t *testing.T) {
	for value, want := range map[string]kafka.ErrorCode{
		"true": kafka.ErrNotEnoughReplicas, "false": kafka.None,
	} {
		n := newTestNode(t, 1, config.Entry{Name: config.TransactionVerification, Value: value})
		b := batch.NewBuilder().Producer(7, 0, 0).Transactional()
		b.Append(0, nil, []byte("unasked"))
		q := kmsg.NewPtrProduceRequest()
		q.Version, q.TransactionID, q.Acks, q.TimeoutMillis = 9, kmsg.StringPtr("payments"), -1, 1000
		p := kmsg.NewProduceRequestTopicPartition()
		p.Records = b.Build()
		q.Topics = []kmsg.ProduceRequestTopic{{Topic: testTopic,
			Partitions: []kmsg.ProduceRequestTopicPartition{p}}}
		r := kmsg.NewPtrProduceResponse()
		r.Version = q.Version
		if err := r.ReadFrom(n.connect().roundTrip(q, wire.KeyProduce)); err != nil {
			t.Fatal(err)
		}
		if got := kafka.ErrorCode(r.Topics[0].Partitions[0].ErrorCode); got != want {
			t.Errorf("%s=%s: %v, want %v", config.TransactionVerification, value, got, want)
		}
	}
}

// Kafka 4.0 sends transaction markers without a transaction version. In this test such a marker
// arrives while the leader verifies a producer, and has that producer's epoch. Under transaction
// version 2 the marker belongs to the previous transaction, so verification succeeds. Under older
// versions it ends the current transaction, so verification fails.
func TestUnversionedMarkerDuringVerification(t *testing.T) {
	for _, version2 := range []bool{true, false} {
		n := newTestNode(t, 1)
		hosted := n.shard.partitions.Get(kafka.TopicPartition{Topic: n.topic})
		v := hosted.BeginVerification(coordinator.Producer{ID: 7, Epoch: 3}, version2)
		exchange[*kmsg.WriteTxnMarkersResponse](n.connect(), &kmsg.WriteTxnMarkersRequest{Version: 1,
			Markers: []kmsg.WriteTxnMarkersRequestMarker{{ProducerID: 7, ProducerEpoch: 3,
				Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{
					{Topic: testTopic, Partitions: []int32{0}}}}}})
		v.Complete(kafka.None)
		if code := v.Result(); (code == kafka.None) != version2 {
			t.Errorf("transaction version 2: %v; verification: %v", version2, code)
		}
	}
}

// initTransactions returns the producer ID of a new transactional ID. Its epoch is 0.
func (c *testConn) initTransactions(id string) kafka.ProducerID {
	exchange[*kmsg.FindCoordinatorResponse](c,
		&kmsg.FindCoordinatorRequest{Version: 3, CoordinatorKey: id, CoordinatorType: 1})
	c.node.runUntilIdle()
	begun := exchange[*kmsg.InitProducerIDResponse](c,
		&kmsg.InitProducerIDRequest{TransactionalID: &id, TransactionTimeoutMillis: 60_000})
	return kafka.ProducerID(begun.ProducerID)
}

// transactionalFrame encodes a Produce of one batch in the transaction "payments".
func (n *testNode) transactionalFrame(producer kafka.ProducerID, partition int32,
	sequence kafka.Sequence) []byte {
	q := n.wideProduce(batch.NewBuilder().Producer(producer, 0, sequence).Transactional(), 1)
	q.TransactionID = new("payments")
	q.Topics[0].Partitions[0].Partition = partition
	return frameOf(q, q.Key())
}

func TestPipelinedRequestsShareAVerification(t *testing.T) {
	const count = 5
	n := newTestNode(t, count, config.Entry{Name: "transaction.state.log.num.partitions", Value: "1"})
	c := n.connect()
	producer := c.initTransactions("payments")
	state := n.shard.partitions.TopicNamed(kafka.TransactionStateTopic).Partition(0).Hosted.Log
	before := state.LogEndOffset()
	for sequence := range kafka.Sequence(2) {
		for partition := range int32(count) {
			c.receive(n.transactionalFrame(producer, partition, sequence))
		}
	}
	n.runUntilIdle()
	for partition := range kafka.Partition(count) {
		if end := n.testLog(partition).LogEndOffset(); end != 2 {
			t.Errorf("partition %d has %d records, want 2", partition, end)
		}
	}
	if records := state.LogEndOffset() - before; records != 1 {
		t.Errorf("the coordinator wrote %d records, want 1", records)
	}
}

// A retry on a new connection is verified while the original is. Neither may cancel the other,
// because that error would be fatal to the producer.
func TestRetryDuringVerification(t *testing.T) {
	n := newTestNode(t, 1)
	producer := n.connect().initTransactions("payments")
	original, retry := n.connect(), n.connect()
	original.receive(n.transactionalFrame(producer, 0, 0))
	n.turn()
	retry.receive(n.transactionalFrame(producer, 0, 0))
	n.runUntilIdle()
	sentProduce{conn: original}.expect("the original", kafka.None, 0)
	sentProduce{conn: retry}.expect("the retry", kafka.None, 0)
}
