package campaign

import (
	"slices"
	"time"

	"odradek/core/env"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/replica"
	"odradek/sim/chance"
	"odradek/sim/client"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Most bugs of replication need a leader to change while one certain message is under way, and
// chance brings that about in one run of thousands. The workload Failover does it on purpose, to a
// partition with three replicas, from each of which a consumer reads all the time. The cases are in
// failover_cases.go. They only bring things about, and may miss; the invariants judge.
const (
	failoverTopic = "failover"
	// failoversMost is how many cases a run has at most.
	failoversMost = 6
	// slowTrip is how long bytes take over a slow link: long enough for an election meanwhile.
	slowTrip = 150 * time.Millisecond
	// stepPatience is how long a case waits for something that need not come.
	stepPatience = 3 * time.Second
)

// failover is the partition, and its replicas as the present case names them.
type failover struct {
	*topicOwner
	draw chance.Stream
	// a leads when a case begins; all three are in sync then, and have the same.
	a, b, c *node
	// readers is how many still read; they do until over is set.
	readers int
	over    bool
}

// failOver goes through some cases.
func (r *Run) failOver() {
	if r.shape.workload != Failover || r.shape.nodes < 3 || r.world.Failure() != nil {
		return
	}
	r.awaitAgreement()
	nodes := slices.Clone(r.cluster.nodes[:3])
	f := &failover{topicOwner: r.addTopicOwner("owner", failoverTopic),
		draw: chance.New(r.shape.seed, "failover")}
	f.does("the topic is made", func(t *task.Task) { f.create(t, false, 2, nodes...) })
	f.awaits("the topic is known", func(*image.Partition) bool { return true })
	for _, n := range nodes {
		f.readers++
		f.node.Spawn(0, "read", func(t *task.Task, _ *env.World) { f.readFrom(t, n) })
	}
	cases := f.cases()
	for left := 1 + f.draw.Below(failoversMost); left > 0 && r.world.Failure() == nil; left-- {
		other := 1 + f.draw.Below(2)
		nodes[0], nodes[other] = nodes[other], nodes[0]
		f.a, f.b, f.c = nodes[0], nodes[1], nodes[2]
		f.commit()
		if r.awaitReplicas(); f.elect(f.a) {
			f.commit()
			r.awaitReplicas()
			cases[f.draw.Below(uint64(len(cases)))]()
		}
		f.heal()
	}
	f.over = true
	r.await("the consumers end", endPatience, func() bool { return f.readers == 0 })
	f.end()
}

// heal undoes all that a case may have done, and looks whether the logs are the same then.
func (f *failover) heal() {
	w := f.run.world
	for _, pair := range [][2]*node{{f.a, f.b}, {f.b, f.c}, {f.c, f.a}} {
		w.Mend(pair[0].Node.Node, pair[1].Node.Node)
		w.Slow(pair[0].Node.Node, pair[1].Node.Node, 0)
		pair[0].ComeBack()
	}
	f.run.awaitReplicas()
	f.commit()
	if f.run.awaitReplicas(); w.Failure() == nil {
		f.run.invariants.lookAtEpochs()
	}
}

// readFrom reads from one replica, be it a follower, and waits there for more.
func (f *failover) readFrom(t *task.Task, n *node) {
	own, k := f.newClient(), &cursor{topic: f.topic}
	for ; !f.over; t.Sleep(client.RetryPause) {
		request := kmsg.NewPtrFetchRequest()
		request.SetVersion(fetchMax)
		request.MaxWaitMillis, request.MinBytes = 500, 1
		request.MaxBytes, request.SessionEpoch = 1<<20, -1
		addFetch(request, k, 1<<20)
		_, response := callOver(t, own.Broker(t, n.ID), request)
		if answer, ok := response.(*kmsg.FetchResponse); ok && fetchAnswer(answer, k) != nil {
			got, _ := f.read(f.topic, 0, fetchAnswer(answer, k).RecordBatches)
			k.offset = got.Next(k.offset)
		}
	}
	own.Close()
	f.readers--
}

// commit writes until a batch is committed: a follower may wait for a connection that was cut.
func (f *failover) commit() {
	f.does("a batch is committed", func(t *task.Task) {
		for !f.writeOne(t, f.nextBatch(), check.AcksAll) {
			t.Sleep(client.RetryPause)
		}
	})
}

// writeTo gives a node some batches that it alone has to take, if it leads.
func (f *failover) writeTo(n *node, batches uint64) {
	f.does("batches are written", func(t *task.Task) {
		for range batches {
			request := newProduceRequest(check.AcksLeader)
			request.add(f.topic, 0, f.nextBatch())
			request.SetVersion(produceWithID)
			callOver(t, f.client.Broker(t, n.ID), &request.ProduceRequest)
		}
	})
}

// assign asks for the partition to be on some nodes.
func (f *failover) assign(to ...*node) {
	request := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	request.TimeoutMillis = adminTimeoutMillis
	request.Topics = []kmsg.AlterPartitionAssignmentsRequestTopic{{Topic: failoverTopic,
		Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: idsOf(to)}}}}
	f.does("the partition is assigned", func(t *task.Task) {
		for ; ; t.Sleep(client.RetryPause) {
			answer := f.ask(t, request).(*kmsg.AlterPartitionAssignmentsResponse)
			if answer.ErrorCode == 0 && answer.Topics[0].Partitions[0].ErrorCode == 0 {
				return
			}
		}
	})
}

// elect asks for a node to lead, and reports whether it does. Who is next is drawn.
func (f *failover) elect(n *node) bool {
	others := slices.DeleteFunc([]*node{f.a, f.b, f.c}, func(other *node) bool { return other == n })
	next := f.draw.Below(2)
	f.assign(n, others[next], others[1-next])
	f.does("a leader is elected", func(t *task.Task) { f.ask(t, electionOf(&f.draw, f.topic, 0)) })
	return f.within(stepPatience, func() bool { r := f.replicaOn(n); return r != nil && r.Leads() })
}

// within runs the world until something holds, for some time at most, and reports whether it does.
func (f *failover) within(most time.Duration, holds func() bool) bool {
	w := f.run.world
	return w.RunWhile(w.Now().Plus(most), func() bool { return !holds() })
}

// replicaOn is a node's replica of the partition, or nil.
func (f *failover) replicaOn(n *node) *replica.Replica {
	for _, shard := range n.Shards() {
		if r := shard.Replica(f.topic.partition(0)); r != nil {
			return r
		}
	}
	return nil
}

// partition is what the newest metadata say.
func (f *failover) partition() *image.Partition {
	return f.run.invariants.newest.Partition(f.topic.partition(0))
}

func (f *failover) cut(x, y *node) { f.run.world.Cut(x.Node.Node, y.Node.Node) }

// slow has bytes take slowTrip between two nodes.
func (f *failover) slow(x, y *node) {
	f.run.world.Slow(x.Node.Node, y.Node.Node, int(slowTrip/f.run.world.Latency()))
}

// takeDown kills a node, keeps it down, and waits until it is not in sync.
func (f *failover) takeDown(n *node) {
	n.KeepDown()
	n.Kill()
	f.within(stepPatience, func() bool { return !slices.Contains(f.partition().ISR, n.ID) })
}
