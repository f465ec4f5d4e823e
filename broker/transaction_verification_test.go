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
		code := hosted.Verify(coordinator.Producer{ID: 7, Epoch: 3}, version2, func() kafka.ErrorCode {
			exchange[*kmsg.WriteTxnMarkersResponse](n.connect(), &kmsg.WriteTxnMarkersRequest{Version: 1,
				Markers: []kmsg.WriteTxnMarkersRequestMarker{{ProducerID: 7, ProducerEpoch: 3,
					Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{
						{Topic: testTopic, Partitions: []int32{0}}}}}})
			return kafka.None
		})
		if (code == kafka.None) != version2 {
			t.Errorf("transaction version 2: %v; verification: %v", version2, code)
		}
	}
}
