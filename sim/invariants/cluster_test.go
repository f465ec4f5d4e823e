package invariants

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/client"
	"odradek/sim/fault"
	"odradek/sim/server"
)

// cluster is an unscripted cluster that a test drives step by step. Nodes stay down until started.
type cluster struct {
	*Checker
	t      *testing.T
	world  *sim.World
	driver *sim.Node
}

type checkedTrace struct {
	env.Trace
	cluster *cluster
	id      kafka.BrokerID
}

func (t checkedTrace) Event(kind, subject string, a, b int64) {
	t.Trace.Event(kind, subject, a, b)
	t.cluster.HandleEvent(t.cluster.node(t.id), kind)
}

// newCluster starts combined nodes with settings of the form "name=value".
func newCluster(t *testing.T, seed uint64, size int, settings ...string) *cluster {
	faults := fault.Set(0).With(fault.DiskLostPages, fault.DiskTornPages, fault.DiskLostEntries,
		fault.DiskTornThrough)
	c := &cluster{t: t, world: sim.New(sim.Config{Seed: seed, Faults: faults, LongRunning: true})}
	t.Cleanup(func() { c.world.Close() })
	var sources config.Sources
	for _, setting := range settings {
		name, value, _ := strings.Cut(setting, "=")
		sources.Flags = append(sources.Flags, config.Entry{Name: name, Value: value})
	}
	ids := []kafka.BrokerID{1, 2, 3, 4, 5, 6, 7, 8, 9}[:size]
	var nodes []*server.Node
	for _, id := range ids {
		n := suite.Must(server.Add(c.world, server.Config{ID: id, Cluster: ids, Shards: 1,
			Journal: journal.Options{FileBytes: 1 << 20, FilesMax: 4}, Settings: sources,
			Boots: func(w *env.World) { w.Trace = checkedTrace{w.Trace, c, id} }}))
		n.KeepDown()
		nodes = append(nodes, n)
	}
	c.Checker = Start(Config{World: c.world, Nodes: nodes, Unscripted: true})
	c.driver = c.world.AddClient("client", func(*env.World) {})
	c.run(5 * time.Second)
	return c
}

// run runs the world, and fails the test on a violation.
func (c *cluster) run(d time.Duration) {
	c.t.Helper()
	c.world.RunFor(d)
	c.CheckEpochs()
	if c.world.Failure() != nil {
		c.t.Fatal(c.world.Close())
	}
}

// steps lets the cluster settle after each step.
func (c *cluster) steps(steps ...func()) {
	c.t.Helper()
	for _, step := range steps {
		step()
		c.run(15 * time.Second)
	}
}

// send starts a request, and later calls done with the response, or with nil.
func (c *cluster) send(to *server.Node, request kmsg.Request, done func(kmsg.Response)) {
	c.driver.Spawn(0, "request", func(t *task.Task, w *env.World) {
		options := client.Options{World: w, ClientID: "test", Stamp: func() int64 { return 1 },
			Complain: func(sentence string) { c.t.Error(sentence) }}
		conn, err := client.Dial(t, options, to.Address(), t.Now().Plus(time.Second))
		if err != nil {
			done(nil)
			return
		}
		defer conn.Close()
		_, response := conn.Call(t, request)
		done(response)
	})
}

func (c *cluster) call(to *server.Node, request kmsg.Request) (response kmsg.Response) {
	c.t.Helper()
	c.send(to, request, func(r kmsg.Response) { response = r })
	c.world.RunWhile(c.world.Now().Plus(time.Minute), func() bool { return response == nil })
	if response == nil {
		c.t.Fatalf("no response to %T: %v", request, c.world.Failure())
	}
	return response
}

// admin sends a request to the last node, and waits for its effects.
func (c *cluster) admin(request kmsg.Request) {
	c.t.Helper()
	c.call(c.config.Nodes[len(c.config.Nodes)-1], request)
	c.run(2 * time.Second)
}

func (c *cluster) id(topic string) kafka.TopicPartition {
	return partitionID(c.newest.Topic(topic), 0)
}

func (c *cluster) partition(topic string) *image.Partition {
	return c.newest.Partition(c.id(topic))
}

// commit writes one record with acks=all, and returns its offset.
func (c *cluster) commit(topic string) kafka.Offset {
	c.t.Helper()
	response := c.call(c.node(c.partition(topic).Leader), c.produce(c.id(topic), -1, 100))
	p := response.(*kmsg.ProduceResponse).Topics[0].Partitions[0]
	if p.ErrorCode != 0 {
		c.t.Fatalf("produce to %s: %v", topic, kafka.ErrorCode(p.ErrorCode))
	}
	c.CheckAcknowledged(c.id(topic), kafka.Offset(p.BaseOffset))
	c.run(20 * time.Millisecond)
	return kafka.Offset(p.BaseOffset)
}

func (c *cluster) expectExempt(topic string, want bool) {
	c.t.Helper()
	if got := c.committed[c.id(topic)].exempt; got != want {
		c.t.Fatalf("%s: exempt is %v, want %v: %+v", topic, got, want, c.partition(topic))
	}
}

// expectViolation requires that one of the rules has failed.
func (c *cluster) expectViolation(rules ...string) {
	c.t.Helper()
	if f := c.world.Failure(); f == nil || !slices.Contains(rules, f.Rule) {
		c.t.Fatalf("failure %v, want %s", f, rules)
	}
}

const timeoutMillis = 5000

func (c *cluster) produce(id kafka.TopicPartition, acks int16, bytes int) kmsg.Request {
	b, _ := new(client.Builder).Build(client.Origin{Client: 1},
		client.Shape{Records: 1, ValueBytes: bytes, Timestamp: c.driver.Wall()}, client.Anonymous())
	return &kmsg.ProduceRequest{Version: 13, Acks: acks, TimeoutMillis: timeoutMillis,
		Topics: []kmsg.ProduceRequestTopic{{TopicID: id.Topic,
			Partitions: []kmsg.ProduceRequestTopicPartition{{Records: b}}}}}
}

func createTopic(topic string, replicas ...int32) kmsg.Request {
	return &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: timeoutMillis,
		Topics: []kmsg.CreateTopicsRequestTopic{{Topic: topic, NumPartitions: -1, ReplicationFactor: -1,
			ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: replicas}}}}}
}

func deleteTopic(topic string) kmsg.Request {
	return &kmsg.DeleteTopicsRequest{Version: 5, TimeoutMillis: timeoutMillis,
		TopicNames: []string{topic}}
}

// configure changes a topic's setting, or the default of all brokers if topic is empty.
func configure(topic, name, value string) kmsg.Request {
	kind := kmsg.ConfigResourceTypeTopic
	if topic == "" {
		kind = kmsg.ConfigResourceTypeBroker
	}
	return &kmsg.IncrementalAlterConfigsRequest{Version: 1,
		Resources: []kmsg.IncrementalAlterConfigsRequestResource{{ResourceType: kind, ResourceName: topic,
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: name, Value: &value}}}}}
}

func electUncleanly(topic string) kmsg.Request {
	return &kmsg.ElectLeadersRequest{Version: 2, ElectionType: 1, TimeoutMillis: timeoutMillis,
		Topics: []kmsg.ElectLeadersRequestTopic{{Topic: topic, Partitions: []int32{0}}}}
}

// reassign starts a reassignment, or cancels it if there are no replicas.
func reassign(topic string, replicas ...int32) kmsg.Request {
	return &kmsg.AlterPartitionAssignmentsRequest{TimeoutMillis: timeoutMillis,
		Topics: []kmsg.AlterPartitionAssignmentsRequestTopic{{Topic: topic,
			Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: replicas}}}}}
}

func deleteRecords(topic string) kmsg.Request {
	return &kmsg.DeleteRecordsRequest{Version: 2, TimeoutMillis: timeoutMillis,
		Topics: []kmsg.DeleteRecordsRequestTopic{{Topic: topic,
			Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: -1}}}}}
}

// setELR sets the level of the ELR feature to 0 or 1.
func setELR(level int16) kmsg.Request {
	return &kmsg.UpdateFeaturesRequest{Version: 1, TimeoutMillis: timeoutMillis,
		FeatureUpdates: []kmsg.UpdateFeaturesRequestFeatureUpdate{{
			Feature: "eligible.leader.replicas.version", MaxVersionLevel: level,
			UpgradeType: int8(2 - level)}}}
}
