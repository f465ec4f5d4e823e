package scenarios

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/replica"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
	"odradek/sim/invariants"
)

// Most replication bugs need a leader change while a particular message is in flight, which random
// faults produce once in thousands of runs. This scenario scripts such changes on a partition with
// three replicas, each with an active consumer. The cases in failover_cases.go only try to create
// the situation; the invariants check the outcome.
const (
	failoverTopic = "failover"
	// failoversMax limits the cases per run.
	failoversMax = 6
	// slowLatency is the latency of a slow link, long enough for an election.
	slowLatency = 150 * time.Millisecond
	// stepTimeout limits the wait for a condition that may never hold.
	stepTimeout = 3 * time.Second
)

// failover is the partition and the roles of its replicas in the current case.
type failover struct {
	*clients.TopicOwner
	checker *invariants.Checker
	draw    chance.Stream
	// At the start of a case, a is the leader and all three nodes are in the ISR with equal logs.
	a, b, c *harness.Node
	// readers counts the active consumers, which run until done is set.
	readers int
	done    bool
}

// FailOver runs several failover cases.
func FailOver(r *harness.Run, checker *invariants.Checker) {
	r.AwaitQuorum()
	nodes := slices.Clone(r.Cluster.Brokers[:3])
	f := &failover{TopicOwner: clients.AddTopicOwner(r, "owner", failoverTopic),
		checker: checker, draw: chance.New(r.Shape.Seed, "failover")}
	f.Do("the topic is made", func(t *task.Task) { f.Create(t, false, 2, nodes...) })
	f.Await("the topic is known", func(*image.Partition) bool { return true })
	for _, n := range nodes {
		f.readers++
		f.Node.Spawn(0, "read", func(t *task.Task, _ *env.World) { f.readFrom(t, n) })
	}
	cases := f.cases()
	for left := 1 + f.draw.Below(failoversMax); left > 0 && r.World.Failure() == nil; left-- {
		other := 1 + f.draw.Below(2)
		nodes[0], nodes[other] = nodes[other], nodes[0]
		f.a, f.b, f.c = nodes[0], nodes[1], nodes[2]
		f.commit()
		if r.AwaitReplicas(); f.elect(f.a) {
			f.commit()
			r.AwaitReplicas()
			cases[f.draw.Below(uint64(len(cases)))]()
		}
		f.heal()
	}
	f.done = true
	r.Await("the consumers end", harness.StepTimeout, func() bool { return f.readers == 0 })
	f.Close()
}

// heal undoes a case's faults and checks that the logs converge.
func (f *failover) heal() {
	w := f.Run.World
	for _, pair := range [][2]*harness.Node{{f.a, f.b}, {f.b, f.c}, {f.c, f.a}} {
		w.RepairLink(pair[0].Node.Node, pair[1].Node.Node)
		w.Slow(pair[0].Node.Node, pair[1].Node.Node, 0)
		pair[0].ComeBack()
	}
	f.Run.AwaitReplicas()
	f.commit()
	if f.Run.AwaitReplicas(); w.Failure() == nil {
		f.checker.CheckEpochs()
	}
}

// readFrom long-polls one replica, which may be a follower.
func (f *failover) readFrom(t *task.Task, n *harness.Node) {
	own, k := f.NewClient(), &clients.Cursor{Topic: f.Topic}
	for ; !f.done; t.Sleep(client.RetryPause) {
		request := clients.NewFetch(k)
		request.MaxWaitMillis, request.MinBytes = 500, 1
		_, response := harness.Call(t, own.Broker(t, n.ID), request)
		if response, ok := response.(*kmsg.FetchResponse); ok && clients.FetchResult(response, k) != nil {
			got, _ := clients.DecodeRecords(f.TopicOwner.Actor, f.Topic, 0,
				clients.FetchResult(response, k).RecordBatches)
			k.Offset = got.Next(k.Offset)
		}
	}
	own.Close()
	f.readers--
}

// commit retries a write until it is committed. The first attempts may fail because a follower is
// still waiting for a response on a connection that was partitioned.
func (f *failover) commit() {
	f.Commit("a batch is committed", f.NextBatch)
}

// writeTo sends a node some batches with acks=1.
func (f *failover) writeTo(n *harness.Node, batches uint64) {
	f.Do("batches are written", func(t *task.Task) {
		for range batches {
			request := harness.ProduceOne(check.AcksLeader, f.Topic, 0, f.NextBatch())
			harness.Call(t, f.Client.Broker(t, n.ID), request)
		}
	})
}

// elect reassigns the partition with n as the preferred leader and the other replicas in random
// order, and requests a preferred leader election. It reports whether n became the leader.
func (f *failover) elect(n *harness.Node) bool {
	others := slices.DeleteFunc([]*harness.Node{f.a, f.b, f.c}, func(other *harness.Node) bool {
		return other == n
	})
	next := f.draw.Below(2)
	f.Reassign(n, others[next], others[1-next])
	f.Do("a leader is elected", func(t *task.Task) {
		f.CallController(t, harness.PreferredElection(&f.draw, f.Topic, 0))
	})
	return f.Run.Within(stepTimeout, func() bool {
		r := f.replicaOn(n)
		return r != nil && r.Leads()
	})
}

// replicaOn returns a node's replica of the partition, or nil.
func (f *failover) replicaOn(n *harness.Node) *replica.Replica {
	for _, shard := range n.Shards() {
		if r := shard.Replica(f.Topic.Partition(0)); r != nil {
			return r
		}
	}
	return nil
}

// partition returns the partition in the newest metadata.
func (f *failover) partition() *image.Partition {
	return f.Run.Commits.LatestImage().Partition(f.Topic.Partition(0))
}

func (f *failover) partitionLink(x, y *harness.Node) {
	f.Run.World.PartitionLink(x.Node.Node, y.Node.Node)
}

// slow sets the latency between two nodes to slowLatency.
func (f *failover) slow(x, y *harness.Node) {
	f.Run.World.Slow(x.Node.Node, y.Node.Node, int(slowLatency/f.Run.World.Latency()))
}

// takeDown kills a node, keeps it down and waits until it leaves the ISR.
func (f *failover) takeDown(n *harness.Node) {
	n.TakeDown()
	f.Run.Within(stepTimeout, func() bool { return !slices.Contains(f.partition().ISR, n.ID) })
}
