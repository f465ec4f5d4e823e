package broker

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/dev/testkit/suite"
	"odradek/replica"
)

// newCoordinatorNode returns a node that coordinates all groups and transactions, in a cluster with
// a broker 2 that never fetches.
func newCoordinatorNode(t *testing.T) *testNode {
	n := newTestNode(t, 1, config.Entry{Name: "offsets.topic.num.partitions", Value: "1"},
		config.Entry{Name: "transaction.state.log.num.partitions", Value: "1"})
	for keyType := range int8(2) {
		n.response(&kmsg.FindCoordinatorRequest{Version: 4, CoordinatorType: keyType,
			CoordinatorKeys: []string{"payments"}})
	}
	n.apply(&record.RegisterBrokerRecord{BrokerID: 2, IncarnationID: record.UUID{2},
		LogDirs:   []record.UUID{{2}},
		Endpoints: []record.Endpoint{{Name: "PLAINTEXT", Host: "two", Port: 9093}}})
	return n
}

// stallCommits adds broker 2 to the ISR of a topic's partition 0, which then commits nothing.
func (n *testNode) stallCommits(topic string) {
	hosted, both := n.firstPartitionOf(topic), []kafka.BrokerID{1, 2}
	hosted.Assign(n.Now(), replica.Assignment{Leader: 1, Epoch: hosted.Epoch(), Replicas: both,
		ISR: both})
}

// failOver makes broker 2 the leader of a topic's partition 0.
func (n *testNode) failOver(topic string) {
	change := record.NewPartitionChange(n.firstPartitionOf(topic).Partition.Topic, 0)
	change.Leader = 2
	n.apply(change)
}

// responseAfterFailover sends a request whose record in a coordinator's topic is never committed,
// and returns the response that follows the loss of leadership.
func (n *testNode) responseAfterFailover(topic string, q kmsg.Request) kmsg.Response {
	n.t.Helper()
	n.stallCommits(topic)
	c := n.connect()
	c.receive(frameOf(q, q.Key()))
	n.runUntilIdle()
	if c.responses > 0 {
		n.t.Fatal("the response precedes the commit of its record")
	}
	n.failOver(topic)
	if c.responses != 1 {
		n.t.Fatal("the former coordinator does not respond")
	}
	response := q.ResponseKind()
	suite.NoError(n.t, response.ReadFrom(c.output[8:]))
	return response
}

// addPartitionRequest initializes a producer, and returns the request that adds testTopic to its
// transaction.
func (n *testNode) addPartitionRequest() *kmsg.AddPartitionsToTxnRequest {
	producer := n.response(&kmsg.InitProducerIDRequest{TransactionalID: new("payments"),
		TransactionTimeoutMillis: 60_000}).(*kmsg.InitProducerIDResponse)
	return &kmsg.AddPartitionsToTxnRequest{Version: 2, TransactionalID: "payments",
		ProducerID: producer.ProducerID, ProducerEpoch: producer.ProducerEpoch,
		Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: testTopic, Partitions: []int32{0}}}}
}

// Source: KAFKA-20634.
func TestAnUnreplicatedOffsetCommitFailsAtAFailover(t *testing.T) {
	n := newCoordinatorNode(t)
	response := n.responseAfterFailover(kafka.ConsumerOffsetsTopic, &kmsg.OffsetCommitRequest{
		Version: 7, Group: "readers", Generation: -1,
		Topics: []kmsg.OffsetCommitRequestTopic{{Topic: testTopic,
			Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: 1}}}}})
	code := kafka.ErrorCode(response.(*kmsg.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode)
	if code != kafka.ErrNotCoordinator {
		t.Errorf("OffsetCommit returns %v, want NOT_COORDINATOR", code)
	}
}

// The next coordinator does not know the partition, and would end the transaction without it.
func TestAnUnreplicatedAddPartitionsFailsAtAFailover(t *testing.T) {
	n := newCoordinatorNode(t)
	response := n.responseAfterFailover(kafka.TransactionStateTopic, n.addPartitionRequest())
	added := response.(*kmsg.AddPartitionsToTxnResponse).Topics[0].Partitions[0]
	if code := kafka.ErrorCode(added.ErrorCode); code != kafka.ErrNotCoordinator {
		t.Errorf("AddPartitionsToTxn returns %v, want NOT_COORDINATOR", code)
	}
}

// A partition's leader changes before it has replicated a transaction marker. The transaction must
// stay prepared until the new leader has the marker.
func TestATransactionAwaitsAMarkerThatAFailoverHasLost(t *testing.T) {
	n := newCoordinatorNode(t)
	add := n.addPartitionRequest()
	n.response(add)
	n.stallCommits(testTopic)
	n.response(&kmsg.EndTxnRequest{Version: 2, TransactionalID: add.TransactionalID,
		ProducerID: add.ProducerID, ProducerEpoch: add.ProducerEpoch, Commit: true})
	n.runUntilIdle()
	n.failOver(testTopic)
	n.skipTime(time.Second)
	described := n.response(&kmsg.DescribeTransactionsRequest{
		TransactionalIDs: []string{add.TransactionalID}}).(*kmsg.DescribeTransactionsResponse)
	if state := described.TransactionStates[0].State; state != "PrepareCommit" {
		t.Errorf("the transaction is in state %q, want PrepareCommit", state)
	}
}
