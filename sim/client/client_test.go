package client_test

import (
	"fmt"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim"
	"odradek/sim/client"
	"odradek/sim/client/clienttest"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// cluster is three mock brokers that serve Metadata, FindCoordinator and ListOffsets.
type cluster struct {
	world *sim.World
	nodes []*sim.Node
	// leaders holds the leader of each partition. coordinator is the coordinator of every group.
	leaders          []kafka.BrokerID
	coordinator      kafka.BrokerID
	metadataRequests int
}

// topicID is the ID of the only topic.
var topicID = kafka.TopicID{7}

func partition(number int) kafka.TopicPartition {
	return kafka.TopicPartition{Topic: topicID, Partition: kafka.Partition(number)}
}

func host(id kafka.BrokerID) string { return fmt.Sprint("broker-", id) }

func (c *cluster) respond(self kafka.BrokerID, q *clienttest.Request) {
	response := q.Request.ResponseKind()
	switch r := response.(type) {
	case *kmsg.MetadataResponse:
		c.metadataRequests++
		for id := kafka.BrokerID(1); id <= 3; id++ {
			r.Brokers = append(r.Brokers, kmsg.MetadataResponseBroker{NodeID: int32(id), Host: host(id),
				Port: 9092})
		}
		topic := kmsg.NewMetadataResponseTopic()
		topic.Topic, topic.TopicID = kmsg.StringPtr("t"), topicID
		for p, leader := range c.leaders {
			topic.Partitions = append(topic.Partitions, kmsg.MetadataResponseTopicPartition{
				Partition: int32(p), Leader: int32(leader)})
		}
		r.Topics = append(r.Topics, topic)
	case *kmsg.FindCoordinatorResponse:
		r.NodeID, r.Host, r.Port = int32(c.coordinator), host(c.coordinator), 9092
		r.Coordinators = []kmsg.FindCoordinatorResponseCoordinator{{NodeID: r.NodeID, Host: r.Host,
			Port: r.Port}}
	case *kmsg.ListOffsetsResponse:
		requested := q.Request.(*kmsg.ListOffsetsRequest).Topics[0].Partitions[0].Partition
		one := kmsg.ListOffsetsResponseTopicPartition{Partition: requested, Offset: int64(self)}
		if c.leaders[requested] != self {
			one.ErrorCode = int16(kafka.ErrNotLeaderOrFollower)
		}
		r.Topics = []kmsg.ListOffsetsResponseTopic{{
			Partitions: []kmsg.ListOffsetsResponseTopicPartition{one}}}
	}
	q.Respond(response)
}

// withCluster runs do with a client and a cluster in a world without faults.
func withCluster(t *testing.T, do func(on *task.Task, c *client.Client, of *cluster)) {
	t.Helper()
	world := sim.New(sim.Config{Seed: 1})
	of := &cluster{world: world, leaders: []kafka.BrokerID{1, 2, 3}, coordinator: 2}
	for id := kafka.BrokerID(1); id <= 3; id++ {
		of.nodes = append(of.nodes, world.AddNode(host(id), 1, func(w *env.World) {
			clienttest.Serve(w, env.Address(host(id)+":9092"),
				func(q *clienttest.Request) { of.respond(id, q) })
		}))
	}
	stamps, done := int64(0), false
	world.AddClient("client", func(w *env.World) {
		w.Loop.Spawn("test", func(on *task.Task) {
			c := client.New(client.Options{World: w, ClientID: "test",
				Stamp:    func() int64 { stamps++; return stamps },
				Healed:   func() bool { return true },
				Complain: func(sentence string) { t.Error(sentence) }}, "broker-1:9092", "broker-2:9092")
			do(on, c, of)
			c.Close()
			done = true
		})
	})
	world.RunFor(time.Minute)
	if report := world.Close(); report.Failure != nil || !done {
		t.Fatalf("done: %v, %s", done, report)
	}
}

// probeLeader sends ListOffsets to a partition's leader. It returns the ID of the responding
// broker, or 0 if the request failed.
func probeLeader(on *task.Task, c *client.Client, number int) int64 {
	conn := c.Leader(on, partition(number))
	if conn == nil {
		return 0
	}
	request := kmsg.NewPtrListOffsetsRequest()
	request.SetVersion(4)
	request.Topics = []kmsg.ListOffsetsRequestTopic{{
		Partitions: []kmsg.ListOffsetsRequestTopicPartition{{Partition: int32(number)}}}}
	_, response := conn.Call(on, request)
	listed, ok := response.(*kmsg.ListOffsetsResponse)
	if !ok || listed.Topics[0].Partitions[0].ErrorCode != 0 {
		return 0
	}
	return listed.Topics[0].Partitions[0].Offset
}

// eventually retries probeLeader until it succeeds.
func eventually(on *task.Task, c *client.Client, number int) (leader int64, failures int) {
	for leader = probeLeader(on, c, number); leader == 0; leader = probeLeader(on, c, number) {
		failures++
		on.Sleep(10 * time.Millisecond)
	}
	return leader, failures
}

// Each request goes to its partition's leader, after a single Metadata request.
func TestLeaders(t *testing.T) {
	withCluster(t, func(on *task.Task, c *client.Client, of *cluster) {
		for round := range 3 {
			for p, leader := range of.leaders {
				if got := probeLeader(on, c, p); got != int64(leader) {
					t.Errorf("round %d: broker %d answers for partition %d, which %d leads", round, got, p,
						leader)
				}
			}
		}
		if conn := c.Leader(on, partition(1)); c.Leads(conn, partition(0)) || conn.Broker() != 2 {
			t.Errorf("broker %d is said to lead partition 0", conn.Broker())
		}
		if of.metadataRequests != 1 {
			t.Errorf("metadata were asked for %d times", of.metadataRequests)
		}
	})
}

// The client refreshes its metadata after NOT_LEADER_OR_FOLLOWER.
func TestMovedLeader(t *testing.T) {
	withCluster(t, func(on *task.Task, c *client.Client, of *cluster) {
		probeLeader(on, c, 0)
		of.leaders[0] = 3
		if leader, failures := eventually(on, c, 0); leader != 3 || failures == 0 {
			t.Errorf("after %d refusals broker %d answers", failures, leader)
		}
	})
}

// The client finds the new leader after a crash, even if the crashed broker served its metadata.
func TestLostLeader(t *testing.T) {
	withCluster(t, func(on *task.Task, c *client.Client, of *cluster) {
		for p := range of.leaders {
			probeLeader(on, c, p)
		}
		of.nodes[0].KeepDown()
		of.world.RunAt(of.world.Now(), of.nodes[0].Kill)
		on.Sleep(time.Second)
		of.leaders[0] = 2
		if leader, _ := eventually(on, c, 0); leader != 2 {
			t.Errorf("broker %d answers", leader)
		}
	})
}

// The client refreshes its metadata for an unknown partition, and uses any broker meanwhile.
func TestNewPartition(t *testing.T) {
	withCluster(t, func(on *task.Task, c *client.Client, of *cluster) {
		probeLeader(on, c, 0)
		of.leaders = append(of.leaders, 3)
		if leader, _ := eventually(on, c, 3); leader != 3 {
			t.Errorf("broker %d answers", leader)
		}
	})
}

// The coordinator is looked up on every call, in every version.
func TestCoordinator(t *testing.T) {
	withCluster(t, func(on *task.Task, c *client.Client, of *cluster) {
		for version := range int16(7) {
			of.coordinator = kafka.BrokerID(1 + version%3)
			conn := c.Coordinator(on, "g", version)
			if conn == nil || conn.Broker() != of.coordinator {
				t.Fatalf("version %d: not broker %d, but %+v", version, of.coordinator, conn)
			}
			conn.Close()
		}
	})
}
