package server_test

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/client"
	"odradek/sim/cluster"
	"odradek/sim/disk"
	"odradek/sim/invariants"
	"odradek/sim/server"
)

// rig is the base of all tests in this package: a cluster, and a machine for its clients. The test
// fails if an invariant is violated or a node halts without a cause. A test that loses data on
// purpose calls a Waive method of the cluster, and one that provokes a halt calls allowHalt.
type rig struct {
	t       testing.TB
	world   *sim.World
	cluster *cluster.Cluster
	// nodes lists the brokers, and all includes the controller-only nodes.
	nodes, all []*server.Node
	driver     *sim.Node
	// messages is the log of all nodes. A line has the node ID, the message and the attributes.
	messages bytes.Buffer
	// report is set by close.
	report *sim.Report
}

// newRig returns a cluster without nodes.
func newRig(t testing.TB, c sim.Config) *rig {
	r := &rig{t: t, world: sim.New(c)}
	r.cluster = cluster.New(r.world, invariants.Config{LostLogDir: r.mayLackLogDir})
	r.cluster.OnBoot(r.captureLog)
	r.driver = r.world.AddClient("client", func(*env.World) {})
	r.driver.Start()
	t.Cleanup(func() { r.close() })
	return r
}

// mayLackLogDir reports whether a test may have removed files or a data disk from a node.
func (r *rig) mayLackLogDir(id kafka.BrokerID) bool {
	n := r.cluster.Node(id)
	return len(n.Disks()) > 1 || n.Disk().Harm().Edits > 0
}

func (r *rig) captureLog(n *server.Node, w *env.World) {
	log := w.Log
	w.Log = func(level env.Level, message string, attrs ...any) {
		if level >= env.LevelInfo {
			fmt.Fprintln(&r.messages, n.ID, message, attrs)
		}
		log(level, message, attrs...)
	}
}

// countLogged returns how often the nodes have logged a text.
func (r *rig) countLogged(text string) int { return strings.Count(r.messages.String(), text) }

// close ends the run, unless it has ended already.
func (r *rig) close() *sim.Report {
	if r.report != nil {
		return r.report
	}
	r.report = r.cluster.Close()
	if r.report.Failure != nil {
		r.t.Error(r.report.Failure)
	}
	if r.t.Failed() {
		const linesMax = 30
		lines := strings.Split(r.messages.String(), "\n")
		r.t.Logf("the end of the log:\n%s", strings.Join(lines[max(0, len(lines)-linesMax):], "\n"))
	}
	return r.report
}

// addNode adds a node, by default with one shard.
func (r *rig) addNode(c server.Config) *server.Node {
	c.Shards = max(c.Shards, 1)
	n := suite.Must(r.cluster.Add(c))
	n.Disk().FileKind = func(name string) string { return strings.TrimSuffix(name, ".new") }
	r.all = append(r.all, n)
	if !c.OnlyController {
		r.nodes = append(r.nodes, n)
	}
	return n
}

// addNodes adds nodes that differ only in their IDs.
func (r *rig) addNodes(c server.Config, ids ...kafka.BrokerID) {
	for _, c.ID = range ids {
		r.addNode(c)
	}
}

func nodeIDs(ids ...kafka.BrokerID) []kafka.BrokerID { return ids }

// allowHalt lets any node halt with an error from now on.
func (r *rig) allowHalt(want error) {
	r.cluster.AddHaltCause(func(_ *server.Node, reason error) bool { return errors.Is(reason, want) })
}

// allowHaltWith is like allowHalt, for an error that contains a text.
func (r *rig) allowHaltWith(text string) {
	r.cluster.AddHaltCause(func(_ *server.Node, reason error) bool {
		return strings.Contains(reason.Error(), text)
	})
}

// within runs the world until done is true, for at most d.
func (r *rig) within(d time.Duration, done func() bool) bool {
	r.world.RunWhile(r.world.Now().Plus(d), func() bool { return !done() })
	if r.world.Failure() != nil {
		r.t.FailNow() // close reports the failure
	}
	return done()
}

// await runs the world until done is true, and fails the test after a simulated minute.
func (r *rig) await(what string, done func() bool) {
	r.t.Helper()
	if !r.within(time.Minute, done) {
		r.t.Fatalf("timed out waiting for: %s", what)
	}
}

// steps runs each step in turn, followed by 3 simulated seconds.
func (r *rig) steps(steps ...func()) {
	for _, step := range steps {
		step()
		if !r.world.RunFor(3 * time.Second) {
			r.t.FailNow() // close reports the failure
		}
	}
}

// kill kills a node, keeps it down, and then waits.
func (r *rig) kill(n *server.Node, thenWait time.Duration) {
	n.KeepDown()
	n.Kill()
	r.world.RunFor(thenWait)
}

// giveUpVoters sets --lost-voters for a node's next start, which forks the metadata.
func (r *rig) giveUpVoters(n *server.Node, lost ...kafka.BrokerID) {
	r.cluster.WaiveMetadataHistory()
	n.Lost = lost
}

// emptyDisk replaces a node's disk by an empty one.
func (r *rig) emptyDisk(n *server.Node) {
	cluster.RestoreFiles(n.Disk(), nil)
	r.cluster.Checker.DiskLost(n)
}

// backUpDisk copies a node's files, and returns the function that restores them.
func (r *rig) backUpDisk(n *server.Node) (restore func()) {
	files := cluster.CopyFiles(n.Disk())
	return func() {
		cluster.RestoreFiles(n.Disk(), files)
		if r.cluster.Checker != nil {
			r.cluster.Checker.DiskRestored(n)
		}
	}
}

// backUpFiles is like backUpDisk for a disk without metadata.
func backUpFiles(d *disk.Disk) (restore func()) {
	files := cluster.CopyFiles(d)
	return func() { cluster.RestoreFiles(d, files) }
}

// options returns the options of a client whose complaints fail the test.
func (r *rig) options(w *env.World) client.Options {
	stamps := int64(0)
	return client.Options{World: w, ClientID: "test",
		Stamp:    func() int64 { stamps++; return stamps },
		Complain: func(text string) { r.t.Error(text) }}
}

// dial opens a connection that no fault may disturb.
func (r *rig) dial(on *task.Task, w *env.World, to env.Address) (*client.Conn, error) {
	options := r.options(w)
	options.Healed = func() bool { return true }
	return client.Dial(on, options, to, on.Now().Plus(time.Second))
}

// spawn starts a client, and returns a function that reports whether it has ended.
func (r *rig) spawn(body func(*task.Task, *env.World, *client.Client)) (done func() bool) {
	ended := false
	r.driver.Spawn(0, "client", func(on *task.Task, w *env.World) {
		of := client.New(r.options(w), r.cluster.Bootstrap()...)
		body(on, w, of)
		of.Close()
		ended = true
	})
	return func() bool { return ended }
}

// run runs a client to its end, and fails the test if that takes longer than limit.
func (r *rig) run(limit time.Duration, body func(*task.Task, *env.World, *client.Client)) {
	r.t.Helper()
	if !r.within(limit, r.spawn(body)) {
		r.t.Fatalf("the client has not finished after %v", limit)
	}
}

// doWithin is like run for a client that needs no env.World.
func (r *rig) doWithin(limit time.Duration, body func(*task.Task, *client.Client)) {
	r.t.Helper()
	r.run(limit, func(on *task.Task, _ *env.World, of *client.Client) { body(on, of) })
}

// call sends a request to a node. A closed connection fails the test.
func (r *rig) call(n *server.Node, q kmsg.Request) (response kmsg.Response) {
	r.t.Helper()
	r.run(time.Minute, func(on *task.Task, w *env.World, _ *client.Client) {
		if conn, err := r.dial(on, w, n.Address()); err == nil {
			_, response = conn.Call(on, q)
			conn.Close()
		}
	})
	if response == nil {
		r.t.Fatalf("no response to %s", kmsg.NameForKey(q.Key()))
	}
	return response
}

// creation returns a CreateTopics request for one partition.
func creation(topic string, replicas ...int32) *kmsg.CreateTopicsRequest {
	return &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 30_000,
		Topics: []kmsg.CreateTopicsRequestTopic{{Topic: topic, NumPartitions: -1, ReplicationFactor: -1,
			ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: replicas}}}}}
}

// create asks a node to create a topic with one partition.
func (r *rig) create(n *server.Node, topic string, replicas ...int32) kafka.ErrorCode {
	r.t.Helper()
	response := r.call(n, creation(topic, replicas...))
	return kafka.ErrorCode(response.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode)
}

// reassign moves partition 0 of a topic. Without replicas it cancels the reassignment.
func (r *rig) reassign(n *server.Node, topic string, replicas ...int32) {
	r.t.Helper()
	r.call(n, &kmsg.AlterPartitionAssignmentsRequest{TimeoutMillis: 1000,
		AllowReplicationFactorChange: true,
		Topics: []kmsg.AlterPartitionAssignmentsRequestTopic{{Topic: topic,
			Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: replicas}}}}})
}

// allBrokers stands for the cluster's defaults in setConfigs.
const allBrokers = ""

// setConfigs asks a node to change the configs of a topic, which have the form NAME=VALUE.
func (r *rig) setConfigs(n *server.Node, topic string, configs ...string) {
	r.t.Helper()
	resource := kmsg.IncrementalAlterConfigsRequestResource{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic}
	if topic == allBrokers {
		resource.ResourceType = kmsg.ConfigResourceTypeBroker
	}
	for _, c := range configs {
		name, value, _ := strings.Cut(c, "=")
		resource.Configs = append(resource.Configs,
			kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: name, Value: &value})
	}
	response := r.call(n, &kmsg.IncrementalAlterConfigsRequest{Version: 1,
		Resources: []kmsg.IncrementalAlterConfigsRequestResource{resource}})
	if got := response.(*kmsg.IncrementalAlterConfigsResponse).Resources[0]; got.ErrorCode != 0 {
		r.t.Fatalf("set %v: %v", configs, kafka.ErrorCode(got.ErrorCode))
	}
}
