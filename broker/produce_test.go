package broker

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/wire"
	"odradek/replica"
)

// roundTrip sends one request and returns the response body.
func (c *testConn) roundTrip(q kmsg.Request, key int16) []byte {
	c.output = c.output[:0]
	before := c.responses
	c.receive(frameOf(q, key))
	for i := 0; c.responses == before && i < 1000; i++ {
		c.node.turn()
	}
	header := 8
	if q.IsFlexible() {
		header++
	}
	if len(c.output) < header {
		c.node.t.Fatalf("no response to %s", kmsg.NameForKey(key))
	}
	return c.output[header:]
}

// produceCode produces one record and returns the partition's error.
func (c *testConn) produceCode(version int16, id kafka.TopicID) kafka.ErrorCode {
	q := kmsg.NewPtrProduceRequest()
	frame := c.node.produce(version, 0)
	header := 8 + 2 + len("test") + 1
	q.Version = version
	if err := q.ReadFrom(frame[header:]); err != nil {
		c.node.t.Fatal(err)
	}
	q.Topics[0].TopicID = id
	r := kmsg.NewPtrProduceResponse()
	r.Version = version
	if err := r.ReadFrom(c.roundTrip(q, wire.KeyProduce)); err != nil {
		c.node.t.Fatal(err)
	}
	return kafka.ErrorCode(r.Topics[0].Partitions[0].ErrorCode)
}

// A connection caches the route of its last topic. Deleting or recreating the topic invalidates it.
func TestCachedTopicRouteIsInvalidated(t *testing.T) {
	n := newTestNode(t, 1)
	old, c := n.topic, n.connect()
	check := func(when string, version int16, id kafka.TopicID, want kafka.ErrorCode) {
		t.Helper()
		if got := c.produceCode(version, id); got != want {
			t.Errorf("%s, v%d: %v, want %v", when, version, got, want)
		}
	}
	remove := kmsg.NewPtrDeleteTopicsRequest()
	remove.Version, remove.TimeoutMillis = 5, 1000
	remove.TopicNames = []string{testTopic}
	for range 2 { // the second request uses the cache
		check("there", 9, old, kafka.None)
	}
	c.roundTrip(remove, wire.KeyDeleteTopics)
	check("deleted", 9, old, kafka.ErrUnknownTopicOrPartition)
	n.createTopic(1)
	check("recreated", 9, n.topic, kafka.None)
	check("recreated", 13, n.topic, kafka.None)
	check("recreated", 13, old, kafka.ErrUnknownTopicID)
	check("recreated", 13, n.topic, kafka.None)
	c.roundTrip(remove, wire.KeyDeleteTopics)
	check("deleted again", 13, n.topic, kafka.ErrUnknownTopicID)
}

// At the timeout, unacknowledged partitions return REQUEST_TIMED_OUT with their base offset, and
// the others return their results.
func TestProduceTimeout(t *testing.T) {
	n := newTestNode(t, 2)
	// Partition 0 gets an ISR member that never fetches.
	r, self := n.shard.Replica(kafka.TopicPartition{Topic: n.topic}), n.shard.ctx.Node.NodeID
	both := []kafka.BrokerID{self, self + 1}
	r.Assign(n.Now(), replica.Assignment{Leader: self, Epoch: r.Epoch() + 1, Version: 1,
		Replicas: both, ISR: both})
	n.send(0, smallBatch(7, 0)).expect("acks=1", kafka.None, 0)
	q := &kmsg.ProduceRequest{Version: 9, Acks: -1, TimeoutMillis: 1000,
		Topics: []kmsg.ProduceRequestTopic{{Topic: "without partitions"}, {Topic: testTopic}}}
	for _, p := range []int32{0, 1, 7} {
		q.Topics[1].Partitions = append(q.Topics[1].Partitions,
			kmsg.ProduceRequestTopicPartition{Partition: p, Records: smallBatch(8, 0)})
	}
	c := n.connect()
	c.receive(frameOf(q, wire.KeyProduce))
	if n.runUntilIdle(); c.responses > 0 {
		t.Fatal("the response came before the timeout")
	}
	n.loop.Turn(n.Now().Plus(2 * time.Second))
	response := &kmsg.ProduceResponse{Version: q.Version}
	if err := response.ReadFrom(c.output[9:]); err != nil || len(response.Topics) != 1 {
		t.Fatal(err, response.Topics)
	}
	for i, want := range []struct {
		partition int32
		code      kafka.ErrorCode
		offset    int64
	}{{0, kafka.ErrRequestTimedOut, 1}, {1, kafka.None, 0},
		{7, kafka.ErrUnknownTopicOrPartition, -1}} {
		if got := response.Topics[0].Partitions[i]; got.Partition != want.partition ||
			kafka.ErrorCode(got.ErrorCode) != want.code || got.BaseOffset != want.offset {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

// A batch within max.message.bytes may be too large for the journal. The error message names the
// limit.
func TestABatchTooLargeForTheJournal(t *testing.T) {
	n := newTestNode(t, 1, config.Entry{Name: "message.max.bytes", Value: "20000000"})
	b := batch.NewBuilder()
	b.Append(1_700_000_000_000, nil, make([]byte, 9<<20))
	q := kmsg.NewPtrProduceRequest()
	q.Version, q.Acks, q.TimeoutMillis = 9, 1, 1000
	topic, partition := kmsg.NewProduceRequestTopic(), kmsg.NewProduceRequestTopicPartition()
	topic.Topic, partition.Records = testTopic, b.Build()
	topic.Partitions = append(topic.Partitions, partition)
	q.Topics = append(q.Topics, topic)
	r := kmsg.NewPtrProduceResponse()
	r.Version = q.Version
	if err := r.ReadFrom(n.connect().roundTrip(q, wire.KeyProduce)); err != nil {
		t.Fatal(err)
	}
	got := r.Topics[0].Partitions[0]
	if kafka.ErrorCode(got.ErrorCode) != kafka.ErrMessageTooLarge || got.ErrorMessage == nil ||
		!strings.Contains(*got.ErrorMessage, "exceeds the journal's size limit") {
		t.Errorf("%+v", got)
	}
}

// The simulator must not take such a request for one that the sweep has missed.
func TestNegativeProduceTimeoutEndsAtTheNextSweep(t *testing.T) {
	n := newTestNode(t, 1)
	r := n.shard.Replica(kafka.TopicPartition{Topic: n.topic})
	both := []kafka.BrokerID{n.shard.ctx.Node.NodeID, n.shard.ctx.Node.NodeID + 1}
	r.Assign(n.Now(), replica.Assignment{Leader: both[0], Epoch: r.Epoch() + 1, Version: 1,
		Replicas: both, ISR: both})
	partitions := []kmsg.ProduceRequestTopicPartition{{Records: smallBatch(8, 0)}}
	c := n.connect()
	c.receive(frameOf(&kmsg.ProduceRequest{Version: 9, Acks: -1, TimeoutMillis: -1000,
		Topics: []kmsg.ProduceRequestTopic{{Topic: testTopic, Partitions: partitions}}}, wire.KeyProduce))
	n.runUntilIdle()
	if err := n.shard.produce.Audit(); err != nil {
		t.Error(err)
	}
	n.loop.Turn(n.Now().Plus(time.Second))
	if c.responses != 1 {
		t.Errorf("got %d responses", c.responses)
	}
}
