package server_test

import (
	"fmt"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/client"
	"odradek/sim/server"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// ordersCluster is a cluster whose clients use the fully replicated topic orders.
type ordersCluster struct {
	*rig
	// acknowledged maps each acknowledged offset to its record. longest is the longest pause between
	// two acknowledgements.
	acknowledged map[kafka.Offset]uint32
	topic        kafka.TopicPartition
	last         kafka.Instant
	longest      time.Duration
	// stop ends the producer, and done reports whether it has ended.
	stop bool
	done func() bool
}

func withOrders(r *rig) *ordersCluster {
	return &ordersCluster{rig: r, acknowledged: map[kafka.Offset]uint32{}}
}

// newCluster adds three brokers and a producer.
func newCluster(t *testing.T, seed uint64, joins bool) *ordersCluster {
	c := withOrders(newRig(t, sim.Config{Seed: seed}))
	ids := nodeIDs(1, 2, 3)
	for _, id := range ids {
		c.addNode(server.Config{ID: id, Cluster: ids, Joins: joins, Shards: 1 + int(id)%2,
			Settings: config.Sources{Flags: []config.Entry{{Name: config.MinInsyncReplicas, Value: "2"},
				{Name: config.MetadataSnapshotBytes, Value: "4000"},
				{Name: config.BrokerRack, Value: rackOf(id)},
				{Name: config.ReplicaSelector, Value: config.RackAwareSelector}}}})
	}
	c.done = c.spawn(c.write)
	return c
}

func rackOf(id kafka.BrokerID) string { return fmt.Sprint("rack-", id) }

// write creates the topic, produces records until stopped, and then reads them all back.
func (c *ordersCluster) write(on *task.Task, w *env.World, of *client.Client) {
	for c.topic.Topic.IsZero() {
		c.createOrders(on, of)
	}
	builder := client.Builder{}
	c.last = on.Now()
	for n := uint32(0); !c.stop; n++ {
		b, _ := builder.Build(client.Origin{Client: 1, Operation: n}, client.Shape{Records: 1,
			ValueBytes: 100, Timestamp: w.Clock.Wall()}, client.Anonymous())
		offset, ok := c.produce(on, of, b)
		if !ok {
			continue
		}
		if before, twice := c.acknowledged[offset]; twice {
			c.t.Errorf("records %d and %d are both at offset %d", before, n, offset)
		}
		c.acknowledged[offset] = n
		c.longest, c.last = max(c.longest, on.Now().Since(c.last)), on.Now()
		on.Sleep(time.Millisecond)
	}
	c.readAll(on, of)
	c.checkRackAwareFetch(on, of)
}

func (c *ordersCluster) createOrders(on *task.Task, of *client.Client) {
	conn := of.Any(on)
	if conn == nil {
		return
	}
	q := kmsg.NewPtrCreateTopicsRequest()
	q.Version, q.TimeoutMillis = 7, 10_000
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = "orders", 1, 3
	q.Topics = append(q.Topics, topic)
	_, response := conn.Call(on, q)
	if r, ok := response.(*kmsg.CreateTopicsResponse); ok {
		if r.Topics[0].ErrorCode == 0 && r.Topics[0].ReplicationFactor == 3 {
			c.topic.Topic = r.Topics[0].TopicID
			return
		}
		c.t.Logf("%v: CreateTopics: %v", on.Now(), kafka.ErrorCode(r.Topics[0].ErrorCode))
	}
	on.Sleep(50 * time.Millisecond)
}

func (c *ordersCluster) produce(on *task.Task, of *client.Client,
	records []byte) (kafka.Offset, bool) {
	conn := of.Leader(on, c.topic)
	if conn == nil {
		return 0, false
	}
	q := kmsg.NewPtrProduceRequest()
	q.Version, q.Acks, q.TimeoutMillis = 13, -1, 5000
	topic, p := kmsg.NewProduceRequestTopic(), kmsg.NewProduceRequestTopicPartition()
	topic.TopicID = c.topic.Topic
	p.Partition, p.Records = int32(c.topic.Partition), records
	topic.Partitions = append(topic.Partitions, p)
	q.Topics = append(q.Topics, topic)
	_, response := conn.Call(on, q)
	r, ok := response.(*kmsg.ProduceResponse)
	if !ok {
		return 0, false
	}
	if code := r.Topics[0].Partitions[0].ErrorCode; code != 0 {
		on.Sleep(5 * time.Millisecond)
		return 0, false
	}
	return kafka.Offset(r.Topics[0].Partitions[0].BaseOffset), true
}

// readAll checks that every acknowledged offset can be fetched.
func (c *ordersCluster) readAll(on *task.Task, of *client.Client) {
	reader, offset := client.Reader{}, kafka.Offset(0)
	end := kafka.Offset(0)
	for at := range c.acknowledged {
		end = max(end, at+1)
	}
	found := map[kafka.Offset]bool{}
	for tries := 0; offset < end && tries < 1000; tries++ {
		conn := of.Leader(on, c.topic)
		if conn == nil {
			continue
		}
		got := c.fetch(on, conn, offset, "")
		if got == nil {
			on.Sleep(10 * time.Millisecond)
			continue
		}
		fetched, err := reader.ReadAll(got.RecordBatches)
		if err != nil {
			c.t.Fatal(err)
		}
		for _, record := range fetched.Records {
			found[record.Offset] = true
		}
		offset = fetched.Next(offset)
	}
	for at, n := range c.acknowledged {
		if !found[at] {
			c.t.Errorf("record %d was acknowledged at offset %d and is gone", n, at)
		}
	}
}

// fetch fetches from an offset as a consumer in the given rack. It returns nil on any error.
func (c *ordersCluster) fetch(on *task.Task, conn *client.Conn, offset kafka.Offset,
	rack string) *kmsg.FetchResponseTopicPartition {
	q := kmsg.NewPtrFetchRequest()
	q.Version, q.MaxWaitMillis, q.MaxBytes, q.SessionEpoch, q.Rack = 13, 100, 1<<20, -1, rack
	topic, p := kmsg.NewFetchRequestTopic(), kmsg.NewFetchRequestTopicPartition()
	topic.TopicID, p.FetchOffset, p.PartitionMaxBytes = c.topic.Topic, int64(offset), 1<<20
	topic.Partitions = append(topic.Partitions, p)
	q.Topics = append(q.Topics, topic)
	_, response := conn.Call(on, q)
	r, ok := response.(*kmsg.FetchResponse)
	if !ok || len(r.Topics) == 0 || r.Topics[0].Partitions[0].ErrorCode != 0 {
		return nil
	}
	return &r.Topics[0].Partitions[0]
}

// mustConnect retries connect until it succeeds.
func mustConnect(connect func() *client.Conn) *client.Conn {
	for {
		if conn := connect(); conn != nil {
			return conn
		}
	}
}

// checkRackAwareFetch checks that the leader redirects a consumer to the replica in the consumer's
// rack, and that this replica serves the fetch. A consumer in the leader's rack or in an unknown
// rack is not redirected.
func (c *ordersCluster) checkRackAwareFetch(on *task.Task, of *client.Client) {
	leader := c.leader().ID
	toLeader := func() *client.Conn {
		return mustConnect(func() *client.Conn { return of.Leader(on, c.topic) })
	}
	for _, n := range c.nodes {
		response := c.fetch(on, toLeader(), 0, rackOf(n.ID))
		if response == nil || n.ID == leader {
			if response == nil || response.PreferredReadReplica != -1 || len(response.RecordBatches) == 0 {
				c.t.Errorf("in the rack of the leader, %d: %+v", n.ID, response)
			}
			continue
		}
		if response.PreferredReadReplica != int32(n.ID) || len(response.RecordBatches) > 0 {
			c.t.Errorf("in the rack of node %d, to read from node %d, with %d bytes", n.ID,
				response.PreferredReadReplica, len(response.RecordBatches))
		}
		near := mustConnect(func() *client.Conn { return of.Broker(on, n.ID) })
		if got := c.fetch(on, near, 0, rackOf(n.ID)); got == nil ||
			len(got.RecordBatches) == 0 {
			c.t.Errorf("node %d gives its rack nothing: %+v", n.ID, got)
		}
	}
	if response := c.fetch(on, toLeader(), 0, "elsewhere"); response == nil ||
		response.PreferredReadReplica != -1 || len(response.RecordBatches) == 0 {
		c.t.Errorf("in an unknown rack: %+v", response)
	}
}

func (c *ordersCluster) leader() *server.Node { return c.cluster.Leader("orders", 0) }

// end stops the producer, which then reads its records.
func (c *ordersCluster) end() {
	c.t.Helper()
	c.stop = true
	c.await("the producer ends", c.done)
}

// Three brokers form a static or dynamic quorum, and lose no acknowledged record while the
// partition leader is killed repeatedly.
func TestClusterOutlivesItsLeaders(t *testing.T) {
	for seed := range suite.Size[uint64](1, 6) {
		joins := seed >= 3
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			c := newCluster(t, seed, joins)
			c.world.RunFor(10 * time.Second)
			if len(c.acknowledged) < 100 {
				t.Errorf("%d records in 10 seconds", len(c.acknowledged))
			}
			for range 6 {
				before := len(c.acknowledged)
				if n := c.leader(); n != nil {
					n.Kill()
				}
				c.world.RunFor(4 * time.Second)
				if len(c.acknowledged) < before+100 {
					t.Errorf("%d records in the four seconds after a leader was killed",
						len(c.acknowledged)-before)
				}
			}
			t.Logf("%d records, longest pause %v", len(c.acknowledged), c.longest)
			c.end()
		})
	}
}
