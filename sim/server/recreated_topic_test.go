package server_test

import (
	"testing"
	"time"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim/client"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// recreate repeatedly deletes a topic, if it exists, and creates it again.
func recreate(on *task.Task, of *client.Client, name string, times int) {
	call := func(q kmsg.Request, code func(response kmsg.Response) int16, other kafka.ErrorCode) {
		for {
			if conn := of.Any(on); conn != nil {
				_, response := conn.Call(on, q)
				if response != nil && (code(response) == 0 || code(response) == int16(other)) {
					return
				}
			}
			on.Sleep(time.Millisecond)
		}
	}
	for range times {
		remove := kmsg.NewPtrDeleteTopicsRequest()
		remove.Version, remove.TimeoutMillis, remove.TopicNames = 5, 10_000, []string{name}
		call(remove, func(response kmsg.Response) int16 {
			return response.(*kmsg.DeleteTopicsResponse).Topics[0].ErrorCode
		}, kafka.ErrUnknownTopicOrPartition)
		create := kmsg.NewPtrCreateTopicsRequest()
		create.Version, create.TimeoutMillis = 7, 10_000
		topic := kmsg.NewCreateTopicsRequestTopic()
		topic.Topic, topic.NumPartitions, topic.ReplicationFactor = name, 4, 3
		create.Topics = append(create.Topics, topic)
		call(create, func(response kmsg.Response) int16 {
			return response.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode
		}, kafka.ErrTopicAlreadyExists)
	}
}

// A topic is deleted and recreated while a node is paused. When the node catches up, the new
// partitions' directories have the same names as the old ones, but belong to other shards.
func TestTopicIsRecreatedWhileANodeIsPaused(t *testing.T) {
	suite.LongOnly(t)
	c := newCluster(t, 7, false)
	c.world.RunFor(5 * time.Second)
	away, rounds := c.nodes[2], 0
	for ; rounds < 10; rounds++ {
		resume := away.Pause()
		c.doWithin(time.Minute, func(on *task.Task, of *client.Client) { recreate(on, of, "brief", 4) })
		resume()
		c.world.RunFor(5 * time.Second)
		for i, p := range c.nodes[0].Shards()[0].Metadata().Topic("brief").Partitions() {
			if len(p.ISR) < 3 {
				t.Fatalf("round %d: of partition %d only %v are in sync", rounds, i, p.ISR)
			}
		}
		if away.Incarnations() > 1 {
			t.Fatalf("round %d: the process has ended: %v", rounds, away.LastWord())
		}
	}
	c.end()
}
