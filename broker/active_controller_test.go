package broker

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/core/wire"
)

func createRequest(name string) *kmsg.CreateTopicsRequest {
	q := kmsg.NewPtrCreateTopicsRequest()
	q.Version, q.TimeoutMillis = 7, 1000
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = name, 1, 1
	q.Topics = append(q.Topics, topic)
	return q
}

// createTopicsCode returns the error code of the connection's only response.
func (c *testConn) createTopicsCode() kafka.ErrorCode {
	c.node.t.Helper()
	r := kmsg.NewPtrCreateTopicsResponse()
	r.Version = 7
	if c.responses != 1 {
		c.node.t.Fatalf("%d responses", c.responses)
	}
	if err := r.ReadFrom(c.output[9:]); err != nil {
		c.node.t.Fatal(err)
	}
	return kafka.ErrorCode(r.Topics[0].ErrorCode)
}

// The controller keeps processing requests while a shard opens partitions, and each request sees
// the changes of earlier ones. Responses are delayed until the shard has applied the change.
func TestDecisionsDoNotWaitForPartitions(t *testing.T) {
	n := newTestNode(t, 1)
	var opening *task.Task
	n.loop.Spawn("open partitions slowly", func(t *task.Task) {
		n.shard.partitions.BeginChange(t)
		opening = t
		t.Sleep(1e9)
		n.shard.partitions.EndChange()
	})
	n.runUntilIdle()
	clients := []*testConn{n.connect(), n.connect(), n.connect()}
	for i, name := range []string{"one", "two", "two"} {
		clients[i].receive(frameOf(createRequest(name), wire.KeyCreateTopics))
	}
	n.runUntilIdle()
	committed := n.shard.cluster.LoadedImage()
	if opening == nil || committed.Topic("one") == nil || committed.Topic("two") == nil {
		t.Fatal("the topics are not committed while partitions are being opened")
	}
	if n.shard.ctx.Image.Topic("one") != nil || n.shard.partitions.TopicNamed("one") != nil {
		t.Error("the shard knows a topic whose partition it has not opened")
	}
	for i, c := range clients {
		if c.responses > 0 {
			t.Errorf("client %d got its response before the shard applied the topic", i)
		}
	}
	for i := 0; clients[2].responses == 0 && i < 2_000_000; i++ {
		n.turn()
	}
	want := []kafka.ErrorCode{kafka.None, kafka.None, kafka.ErrTopicAlreadyExists}
	for i, c := range clients {
		if got := c.createTopicsCode(); got != want[i] {
			t.Errorf("client %d: %v, want %v", i, got, want[i])
		}
	}
	if n.shard.partitions.TopicNamed("one") == nil || n.shard.partitions.TopicNamed("two") == nil {
		t.Error("the topics are missing after a successful response")
	}
}

// A controller change whose records cannot be written has no effect.
func TestDecisionIsRolledBackOnFullDisk(t *testing.T) {
	n := newTestNode(t, 1)
	disk := n.shard.ctx.World.Disk.(*ringDisk)
	history := n.shard.cluster.MetadataLog()
	settings := log.DefaultConfig()
	settings.SegmentBytes = history.SizeBytes() + 1 // the next batch needs a new file
	history.SetConfig(settings)
	disk.Before = func(op disktest.Op) error {
		if strings.HasPrefix(op.Name, kafka.MetadataTopic) && op.Kind == "create" {
			return env.ErrNoSpace
		}
		return nil
	}
	end := history.LogEndOffset()
	full, again := n.connect(), n.connect()
	full.receive(frameOf(createRequest("new"), wire.KeyCreateTopics))
	n.runUntilIdle()
	if got := full.createTopicsCode(); got != kafka.ErrKafkaStorageError ||
		history.LogEndOffset() != end {
		t.Errorf("on a full disk: %v, and the log ends at %d", got, history.LogEndOffset())
	}
	disk.Before = nil
	again.receive(frameOf(createRequest("new"), wire.KeyCreateTopics))
	n.runUntilIdle()
	if got := again.createTopicsCode(); got != kafka.None {
		t.Errorf("after freeing space: %v", got)
	}
}
