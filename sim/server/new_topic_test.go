package server_test

import (
	"bytes"
	"fmt"
	"path"
	"slices"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim/client"
	"odradek/sim/server"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// After a client creates a topic through any node, the topic's leader serves it immediately,
// without a retry, provided that the leader has received the topic's records.
func TestTheLeaderOfANewTopicServesAtOnce(t *testing.T) {
	suite.LongOnly(t)
	c := newCluster(t, 1, false)
	c.world.RunFor(5 * time.Second)
	c.run(30*time.Second, func(on *task.Task, w *env.World, of *client.Client) {
		of.Any(on)
		for round := range 60 {
			// Wait until the voters have flushed the previous topic's records and saved their history file,
			// which they do 200 ms after the flush. A voter that is still busy would receive the next topic
			// too late.
			on.Sleep(300 * time.Millisecond)
			creator, leader := kafka.BrokerID(1+round%3), kafka.BrokerID(1+round/3%3)
			name, to := fmt.Sprint("new-", round), of.Broker(on, leader)
			_, created := of.Broker(on, creator).Call(on, creation(name, int32(leader)))
			if code := created.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode; code != 0 {
				t.Errorf("%s is not made: %v", name, kafka.ErrorCode(code))
			}
			// A majority commits the topic, so the network may still be delaying the leader's copy.
			for !hasReceived(c.cluster.Node(leader), name) {
				on.Sleep(100 * time.Microsecond)
			}
			if code := firstUse(on, w, to, name, round%2 == 0); code != kafka.None {
				t.Errorf("%s, made at node %d: its leader %d answers %v", name, creator, leader, code)
			}
		}
		begin := on.Now()
		code := firstUse(on, w, of.Broker(on, 1), "never-made", true)
		if took := on.Now().Since(begin); code != kafka.ErrUnknownTopicOrPartition ||
			took > 100*time.Millisecond {
			t.Errorf("a topic that nobody has made: %v after %v", code, took)
		}
	})
	c.end()
}

// hasReceived reports whether a node's metadata log has the name of a topic.
func hasReceived(n *server.Node, topic string) bool {
	const dir = kafka.MetadataTopic + "-0"
	return slices.ContainsFunc(n.Disk().Names(dir), func(name string) bool {
		contents, _ := n.Disk().Contents(path.Join(dir, name))
		return bytes.Contains(contents, []byte(topic))
	})
}

// firstUse sends Produce or ListOffsets for a topic's partition 0, and returns the error code.
func firstUse(on *task.Task, w *env.World, to *client.Conn, name string,
	writes bool) kafka.ErrorCode {
	if !writes {
		q, p := kmsg.NewPtrListOffsetsRequest(), kmsg.NewListOffsetsRequestTopicPartition()
		q.Version, p.Timestamp = 4, -1
		q.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: name,
			Partitions: []kmsg.ListOffsetsRequestTopicPartition{p}}}
		_, response := to.Call(on, q)
		return kafka.ErrorCode(response.(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0].ErrorCode)
	}
	records, _ := new(client.Builder).Build(client.Origin{Client: 2}, client.Shape{Records: 1,
		ValueBytes: 10, Timestamp: w.Clock.Wall()}, client.Anonymous())
	q := kmsg.NewPtrProduceRequest()
	q.Version, q.Acks, q.TimeoutMillis = 9, 1, 5000
	q.Topics = []kmsg.ProduceRequestTopic{{Topic: name,
		Partitions: []kmsg.ProduceRequestTopicPartition{{Records: records}}}}
	_, response := to.Call(on, q)
	return kafka.ErrorCode(response.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode)
}
