package server_test

import (
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/internal/base/suite"
	"odradek/sim/client"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// remake deletes a topic, if it is there, and makes it again, some times.
func remake(on *task.Task, of *client.Client, name string, times int) {
	ask := func(q kmsg.Request, code func(answer kmsg.Response) int16, other kafka.ErrorCode) {
		for {
			if conn := of.Any(on); conn != nil {
				_, answer := conn.Call(on, q)
				if answer != nil && (code(answer) == 0 || code(answer) == int16(other)) {
					return
				}
			}
			on.Sleep(time.Millisecond)
		}
	}
	for range times {
		remove := kmsg.NewPtrDeleteTopicsRequest()
		remove.Version, remove.TimeoutMillis, remove.TopicNames = 5, 10_000, []string{name}
		ask(remove, func(answer kmsg.Response) int16 {
			return answer.(*kmsg.DeleteTopicsResponse).Topics[0].ErrorCode
		}, kafka.ErrUnknownTopicOrPartition)
		create := kmsg.NewPtrCreateTopicsRequest()
		create.Version, create.TimeoutMillis = 7, 10_000
		topic := kmsg.NewCreateTopicsRequestTopic()
		topic.Topic, topic.NumPartitions, topic.ReplicationFactor = name, 4, 3
		create.Topics = append(create.Topics, topic)
		ask(create, func(answer kmsg.Response) int16 {
			return answer.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode
		}, kafka.ErrTopicAlreadyExists)
	}
}

// A topic is deleted and made again while a node is away. When that hears of it, the directories of
// the new topic have the names of the old one's, and belong to other shards.
func TestTopicIsMadeAgainWhileANodeIsAway(t *testing.T) {
	suite.LongOnly(t)
	c := newCluster(t, 7, false)
	c.world.RunFor(5 * time.Second)
	away, rounds := c.nodes[2], 0
	for ; rounds < 10; rounds++ {
		resume, done := away.Pause(), false
		c.world.AddClient("client-of-round-"+string(rune('0'+rounds)), func(w *env.World) {
			w.Loop.Spawn("make topics", func(on *task.Task) {
				of := c.client(w)
				defer of.Close()
				remake(on, of, "brief", 4)
				done = true
			})
		})
		for waited := 0; !done; waited++ {
			if c.world.RunFor(time.Second); waited == 60 {
				t.Fatalf("round %d: the topic is not made", rounds)
			}
		}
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
