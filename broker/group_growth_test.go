package broker

import (
	"runtime"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/core/wire"
	"odradek/dev/testkit/suite"
)

// allocatedOnShard returns the bytes that work allocates outside of worker threads.
func (n *testNode) allocatedOnShard(work func()) int64 {
	var onWorkers int64
	n.shard.ctx.World.OnWorker = func(_ *task.Task, job func()) {
		onWorkers += suite.AllocatedBytes(job)
	}
	total := suite.AllocatedBytes(work)
	return total - onWorkers
}

func TestLargeCommitIsDecodedOnAWorkerAndNotRetained(t *testing.T) {
	suite.LongOnly(t)
	c, _ := newGroupNode(t)
	q := commitOf("readers", 4000)
	topic := &q.Topics[0]
	for unknown := topic.Partitions[0]; len(topic.Partitions) < 1000; {
		unknown.Partition++
		topic.Partitions = append(topic.Partitions, unknown)
	}
	frame := frameOf(q, wire.KeyOffsetCommit)
	c.exchangeFrame(frame, q) // allocates the buffers of the test node
	before := suite.LiveBytes()
	other := c.node.connect()
	var response kmsg.Response
	allocated := c.node.allocatedOnShard(func() { response = other.exchangeFrame(frame, q) })
	if retained := suite.LiveBytes() - before; max(allocated, retained) > int64(len(frame)/4) {
		t.Errorf("the shard allocates %d bytes and retains %d", allocated, retained)
	}
	runtime.KeepAlive(frame)
	results := response.(*kmsg.OffsetCommitResponse).Topics[0].Partitions
	if len(results) != len(topic.Partitions) || other.committed() != 1 {
		t.Errorf("%d results, and offset %d", len(results), other.committed())
	}
	other.receive(frame[:len(frame)/2])
	c.node.runUntilIdle()
	if !other.closing && !other.closed {
		t.Error("a truncated commit does not close its connection")
	}
}

func TestLargeShareResponseIsBuiltOnAWorker(t *testing.T) {
	const partitions = 20_000
	n := newTestNode(t, 1)
	c := n.connect()
	q := &kmsg.ShareAcknowledgeRequest{Version: 1, GroupID: new("g"), MemberID: new("m"),
		ShareSessionEpoch: 1, Topics: make([]kmsg.ShareAcknowledgeRequestTopic, 1)}
	for p := range int32(partitions) {
		q.Topics[0].Partitions = append(q.Topics[0].Partitions,
			kmsg.ShareAcknowledgeRequestTopicPartition{Partition: p})
	}
	exchange[*kmsg.ShareFetchResponse](c,
		&kmsg.ShareFetchRequest{Version: 1, GroupID: q.GroupID, MemberID: q.MemberID})
	c.output = make([]byte, 0, 32*partitions)
	c.receive(frameOf(q, q.Key()))
	if allocated := n.allocatedOnShard(n.runUntilIdle); allocated > 4*partitions {
		t.Errorf("the shard allocates %d bytes", allocated)
	}
	r := kmsg.ShareAcknowledgeResponse{Version: 1}
	if err := r.ReadFrom(c.output[9:]); err != nil || len(r.Topics) != 1 {
		t.Fatalf("error %v, code %d", err, r.ErrorCode)
	}
	if got := len(r.Topics[0].Partitions); got != partitions {
		t.Errorf("the response has %d partitions", got)
	}
}

func TestShareHeartbeatSucceedsOnceTheBatchLimitIsRaised(t *testing.T) {
	c, _ := newGroupNode(t)
	coordinator, hosted := c.node.coordinatorOf("readers")
	join := func() kafka.ErrorCode {
		r := exchange[*kmsg.ShareGroupHeartbeatResponse](c, &kmsg.ShareGroupHeartbeatRequest{
			Version: 1, GroupID: "readers", MemberID: "m", SubscribedTopicNames: []string{testTopic}})
		return kafka.ErrorCode(r.ErrorCode)
	}
	join()
	limit := hosted.Rules.MaxMessageBytes
	hosted.Rules.MaxMessageBytes = 64
	c.node.skipTime(time.Second)
	if groupsOf(coordinator).ShareGroup("readers").WorkExceeds == 0 {
		t.Fatal("the group has stored its partitions")
	}
	hosted.Rules.MaxMessageBytes = limit
	if code := join(); code != kafka.None {
		t.Errorf("the join fails with %v", code)
	}
}
