package broker

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
	"weak"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/budget"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
)

// wideProduce returns a request with the same batch for the first partitions of testTopic.
func (n *testNode) wideProduce(b *batch.Builder, partitions int) *kmsg.ProduceRequest {
	b.Append(n.Wall(), nil, nil)
	records := b.Build()
	topic := kmsg.ProduceRequestTopic{Topic: testTopic}
	for i := range int32(partitions) {
		topic.Partitions = append(topic.Partitions,
			kmsg.ProduceRequestTopicPartition{Partition: i, Records: records})
	}
	return &kmsg.ProduceRequest{Version: 12, Acks: -1, TimeoutMillis: 1000,
		Topics: []kmsg.ProduceRequestTopic{topic}}
}

func (n *testNode) testLog(partition kafka.Partition) *log.Log {
	return n.shard.partitions.Get(kafka.TopicPartition{Topic: n.topic, Partition: partition}).Log
}

func TestLeakedProducersStopAtTheBudget(t *testing.T) {
	const limit = 32 << 10
	n := newTestNode(t, 1, config.Entry{Name: "client.state.max.bytes", Value: fmt.Sprint(limit)})
	c := n.connect()
	accepts := func(id kafka.ProducerID, sequence kafka.Sequence) bool {
		q := n.wideProduce(batch.NewBuilder().Producer(id, 0, sequence), 1)
		p := exchange[*kmsg.ProduceResponse](c, q).Topics[0].Partitions[0]
		if p.ErrorCode != 0 && !strings.Contains(*p.ErrorMessage, "client.state.max.bytes") {
			t.Fatal(*p.ErrorMessage)
		}
		return p.ErrorCode == 0
	}
	rejected := kafka.ProducerID(0)
	for rejected < limit && accepts(rejected, 0) {
		rejected++
	}
	if used := n.shard.ctx.Budget.Used(budget.Producers); used < limit/2 || used > limit {
		t.Fatalf("%d producers use %d bytes", rejected, used)
	}
	hosted := n.shard.partitions.Get(kafka.TopicPartition{Topic: n.topic})
	if !accepts(0, 1) || !hosted.AdmitsProducer([]byte("billing-1")) {
		t.Error("the leak stops a known producer or another application")
	}
	if hosted.AdmitsProducer([]byte("test-17")) {
		t.Error("another instance of the leaking application is admitted")
	}

	n.wallOffset = 2000
	exchange[*kmsg.AlterConfigsResponse](c, &kmsg.AlterConfigsRequest{
		Resources: []kmsg.AlterConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeBroker,
			Configs: []kmsg.AlterConfigsRequestResourceConfig{
				{Name: config.ProducerIDExpirationMs, Value: kmsg.StringPtr("1000")}}}}})
	n.runUntilIdle()
	if used := n.shard.ctx.Budget.Used(budget.Producers); used != 0 {
		t.Fatalf("%d bytes remain after the expiration was lowered", used)
	}
	for attempt := range 2 {
		if accepts(rejected, 1) {
			t.Errorf("attempt %d: a pipelined batch overtakes a rejected one", attempt)
		}
	}
	if !accepts(rejected, 0) || !accepts(rejected, 1) {
		t.Error("the rejected producer cannot continue")
	}
	if accepts(0, 2) || !accepts(0, 2) {
		t.Error("an expired producer does not continue at its first retry")
	}
}

func TestWideProduceDelaysOnlyItsOwnConnection(t *testing.T) {
	const count = 30
	n := newTestNode(t, count, config.Entry{Name: "compression.type", Value: "snappy"})
	wide, other := n.connect(), n.connect()
	for sequence := range kafka.Sequence(2) {
		q := n.wideProduce(batch.NewBuilder().Producer(1, 0, sequence), count)
		if sequence > 0 {
			q.Topics[0].Partitions = q.Topics[0].Partitions[count-1:]
		}
		wide.receive(frameOf(q, q.Key()))
	}
	other.receive(n.produce(9, 0))
	if n.testLog(0).LogEndOffset() != 2 || n.testLog(count-1).LogEndOffset() != 0 {
		t.Error("a small request waits for the wide one")
	}
	n.runUntilIdle()
	if n.testLog(count-1).LogEndOffset() != 2 {
		t.Error("the batches of one connection were reordered")
	}
}

func TestWideTransactionWritesFewRecords(t *testing.T) {
	const count = 300
	n := newTestNode(t, count, config.Entry{Name: "transaction.state.log.num.partitions", Value: "1"})
	c := n.connect()
	id := "wide"
	producer := c.initTransactions(id)
	q := n.wideProduce(batch.NewBuilder().Producer(producer, 0, 0).Transactional(), count)
	q.TransactionID = &id
	exchange[*kmsg.ProduceResponse](c, q)
	exchange[*kmsg.EndTxnResponse](c,
		&kmsg.EndTxnRequest{Version: 5, TransactionalID: id, ProducerID: int64(producer), Commit: true})
	n.runUntilIdle()
	for i := range kafka.Partition(count) {
		if l := n.testLog(i); l.LogEndOffset() != 2 || l.OpenTransactions() != 0 {
			t.Fatalf("partition %d lacks its record or marker", i)
		}
	}
	state := n.shard.partitions.TopicNamed(kafka.TransactionStateTopic).Partition(0).Hosted
	if records := state.Log.LogEndOffset(); records > 10 {
		t.Errorf("the coordinator wrote %d records", records)
	}
}

func TestConcurrentProducersShareABlockOfIDs(t *testing.T) {
	n := newTestNode(t, 1)
	q := kmsg.NewPtrInitProducerIDRequest()
	for range 100 {
		n.connect().receive(frameOf(q, q.Key()))
	}
	n.runUntilIdle()
	if next := n.shard.ctx.Image.NextProducerID(); next != 1000 {
		t.Errorf("the controller has allocated %d IDs", next)
	}
}

func TestDeletedPartitionsLeaveTheHeap(t *testing.T) {
	suite.LongOnly(t)
	const count = 600
	n := newTestNode(t, count, config.Entry{Name: "log.segment.delete.delay.ms", Value: "0"})
	c := n.connect()
	exchange[*kmsg.ProduceResponse](c, n.wideProduce(batch.NewBuilder().Producer(1, 0, 0), count/2))
	var logs []weak.Pointer[log.Log]
	for i := range kafka.Partition(count) {
		logs = append(logs, weak.Make(n.testLog(i)))
	}
	q := &kmsg.DeleteTopicsRequest{Version: 3, TopicNames: []string{testTopic}, TimeoutMillis: 1000}
	c.receive(frameOf(q, q.Key()))
	n.runUntilIdle()
	suite.LiveBytes()
	logs = slices.DeleteFunc(logs, func(l weak.Pointer[log.Log]) bool { return l.Value() == nil })
	if used := n.shard.ctx.Budget.Used(budget.Producers); len(logs) > count/50 || used != 0 {
		t.Errorf("%d logs and %d bytes of producer state remain", len(logs), used)
	}
}

func TestDescribedProducersAreBounded(t *testing.T) {
	suite.LongOnly(t)
	const count = 300_000
	n := newTestNode(t, 2, config.Entry{Name: "client.state.max.bytes", Value: "50000000"},
		config.Entry{Name: config.FlushPolicy, Value: "background"})
	for id := range kafka.ProducerID(2 * count) {
		b := batch.NewBuilder().Producer(id, 0, 0)
		b.Append(n.Wall(), nil, nil)
		_, _, err := n.testLog(kafka.Partition(id%2)).Append(b.Build(), 0)
		suite.NoError(t, err)
	}
	results, _ := n.connect().describeProducers(testTopic, []int32{0, 1})
	code := kafka.ErrorCode(results[1].ErrorCode)
	if listed := len(results[0].ActiveProducers); listed != count || code != kafka.ErrPolicyViolation {
		t.Errorf("%d producers, and then %v", listed, code)
	}
}

func TestConcurrentTransactionsStartFewVerifications(t *testing.T) {
	const producers, partitions = 50, 60
	n := newTestNode(t, partitions)
	before := n.loop.Tasks()
	var conns []*testConn
	for id := range kafka.ProducerID(producers) {
		q := n.wideProduce(batch.NewBuilder().Producer(id, 0, 0).Transactional(), partitions)
		q.TransactionID = new(fmt.Sprint(id))
		c := n.connect()
		c.receive(frameOf(q, q.Key()))
		conns = append(conns, c)
	}
	if tasks := n.loop.Tasks() - before; tasks > 2*producers {
		t.Errorf("%d tasks", tasks)
	}
	n.runUntilIdle()
	if slices.ContainsFunc(conns, func(c *testConn) bool { return c.responses != 1 }) {
		t.Error("a request has no response")
	}
}

func TestRollsDoNotOutrunCheckpoints(t *testing.T) {
	const batches = 200
	n := newTestNode(t, 2, config.Entry{Name: "log.index.size.max.bytes", Value: "12"})
	rolling, other := n.connect(), n.connect()
	var sent int64
	sendUntilPaused := func() {
		for ; sent < batches && !rolling.paused; sent++ {
			rolling.receive(n.produce(9, 0))
		}
		if waiting := sent - int64(n.testLog(0).LogEndOffset()); waiting > 1 {
			t.Fatalf("%d requests hold request memory while they wait for a checkpoint", waiting)
		}
	}
	sendUntilPaused()
	other.receive(n.produce(9, 1))
	if rolled := n.testLog(0).LogEndOffset(); rolled > 40 || n.testLog(1).LogEndOffset() != 1 {
		t.Errorf("%d segments before a checkpoint, or another partition has to wait", rolled)
	}
	loop := n.shard.ctx.World.Loop
	for range batches {
		loop.Advance(loop.Now().Plus(time.Millisecond))
		n.runUntilIdle()
		sendUntilPaused()
	}
	if end := n.testLog(0).LogEndOffset(); end != batches {
		t.Errorf("%d of %d batches were appended", end, batches)
	}
}
