package server_test

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/sim/client"
	"odradek/sim/server"
)

// A coordinator writes no marker until its whole ISR has the decision. Otherwise its successor
// could abort a transaction that a partition has committed.
func TestMarkersWaitForTheDecision(t *testing.T) {
	s := newReplicaSetWithControllers(t, config.FlushDurable, "2")
	var p *transactionalProducer
	var coordinator kafka.BrokerID
	s.do(func(on *task.Task, of *client.Client) {
		p = initTransactions(on, of, "payments")
		s.produceInTransaction(on, of, p, s.driver.Wall())
		coordinator = of.TransactionCoordinator(on, p.name, 4).Broker()
	})
	follower := s.nodes[slices.IndexFunc(s.nodes,
		func(n *server.Node) bool { return n != s.first && n.ID != coordinator })]
	s.world.PartitionLink(s.nodes[coordinator-1].Node, follower.Node)
	s.spawn(func(on *task.Task, _ *env.World, of *client.Client) {
		s.commitTransaction(on, of, p)
	})
	s.world.RunFor(500 * time.Millisecond)
	if !s.hasOpenTransaction() {
		t.Error("the partition has a marker before the decision is replicated")
	}
	s.steps(follower.Stop) // it leaves the ISR
	if s.hasOpenTransaction() {
		t.Error("the partition has no marker after the decision is replicated")
	}
}

func (s *replicaSet) hasOpenTransaction() (open bool) {
	s.do(func(on *task.Task, of *client.Client) {
		conn := mustConnect(func() *client.Conn { return of.Leader(on, s.topic) })
		_, response := conn.Call(on, &kmsg.DescribeProducersRequest{
			Topics: []kmsg.DescribeProducersRequestTopic{{Topic: "orders", Partitions: []int32{0}}}})
		producers := response.(*kmsg.DescribeProducersResponse).Topics[0].Partitions[0].ActiveProducers
		open = producers[0].CurrentTxnStartOffset >= 0
	})
	return open
}

type transactionalProducer struct {
	name  string
	id    int64
	epoch int16
}

func initTransactions(on *task.Task, of *client.Client, name string) *transactionalProducer {
	var begun *kmsg.InitProducerIDResponse
	for ; begun == nil || begun.ErrorCode != 0; on.Sleep(10 * time.Millisecond) {
		if conn := of.TransactionCoordinator(on, name, 4); conn != nil {
			_, response := conn.Call(on, &kmsg.InitProducerIDRequest{Version: 5, TransactionalID: &name,
				TransactionTimeoutMillis: 60_000, ProducerID: -1, ProducerEpoch: -1})
			begun, _ = response.(*kmsg.InitProducerIDResponse)
		}
	}
	return &transactionalProducer{name, begun.ProducerID, begun.ProducerEpoch}
}

// produceInTransaction begins a transaction with one record.
func (c *ordersCluster) produceInTransaction(on *task.Task, of *client.Client,
	p *transactionalProducer, now kafka.Timestamp) {
	b := batch.NewBuilder().Transactional().
		Producer(kafka.ProducerID(p.id), kafka.ProducerEpoch(p.epoch), 0)
	b.Append(now, nil, []byte("value"))
	_, response := of.Leader(on, c.topic).Call(on, &kmsg.ProduceRequest{Version: 13,
		TransactionID: &p.name, Acks: -1, TimeoutMillis: 5000,
		Topics: []kmsg.ProduceRequestTopic{{TopicID: c.topic.Topic,
			Partitions: []kmsg.ProduceRequestTopicPartition{{Records: b.Build()}}}}})
	if code := response.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode; code != 0 {
		c.t.Errorf("%s: Produce has the error %d", p.name, code)
	}
}

func (c *ordersCluster) commitTransaction(on *task.Task, of *client.Client,
	p *transactionalProducer) {
	_, response := of.TransactionCoordinator(on, p.name, 4).Call(on, &kmsg.EndTxnRequest{Version: 5,
		TransactionalID: p.name, ProducerID: p.id, ProducerEpoch: p.epoch, Commit: true})
	ended := response.(*kmsg.EndTxnResponse)
	if ended.ErrorCode != 0 {
		c.t.Errorf("%s: EndTxn has the error %d", p.name, ended.ErrorCode)
	}
	p.epoch = ended.ProducerEpoch
}
