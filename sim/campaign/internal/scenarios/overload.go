package scenarios

import (
	"fmt"
	"slices"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

const (
	// overloadTopics is the number of topics created during the overload, and overloadBatches the
	// number of batches sent to each node.
	overloadTopics  = 6
	overloadBatches = 24
	// Each injected delay is between these bounds, which exceed the default fetch and session
	// timeouts.
	overloadDelayMin = 1600 * time.Millisecond
	overloadDelayMax = 2500 * time.Millisecond
	// overloadTaskTime is the CPU time of each task in a long run queue.
	overloadTaskTime = 5 * time.Millisecond
	// overloadSettleTime is the wait before the overload, in which the timers of the faults expire.
	overloadSettleTime = 3 * time.Second
)

// overloadedCluster is a cluster that is slow but has no faults.
type overloadedCluster struct {
	run  *harness.Run
	draw chance.Stream
	// epoch is the quorum's epoch before the overload.
	epoch  kafka.LeaderEpoch
	owners []*clients.TopicOwner
	// creating counts the unfinished topic creations.
	creating int
}

// Overload produces in bulk and creates topics while disks or CPUs are saturated. The active
// controller must not change, and no broker may be fenced. The scenario runs only with the default
// timeouts.
func Overload(r *harness.Run) {
	o := &overloadedCluster{run: r, draw: chance.New(r.Shape.Seed, "overload")}
	r.World.ResetSilentConnections()
	r.World.RunFor(overloadSettleTime)
	r.AwaitReplicas()
	nodes := r.Cluster.Brokers[:3]
	for i := range nodes {
		owner, replicas := o.addOwner(), slices.Concat(nodes[i:], nodes[:i])
		owner.Do("the topic is created", func(t *task.Task) { owner.Create(t, false, 2, replicas...) })
	}
	r.AwaitReplicas()
	if r.AwaitQuorum(); r.World.Failure() != nil || r.QuorumLeader() == nil {
		return
	}
	r.Sometimes("campaign: a healthy cluster is overloaded", true)
	o.epoch = r.QuorumLeader().Quorum().Epoch()
	for i, n := range nodes {
		o.produce(o.owners[i], n)
	}
	for range overloadTopics {
		o.createTopic(nodes)
	}
	causes := []func(time.Duration){o.saturateDisks, o.fillRunQueues, o.stallHost}
	for i, first := 0, int(o.draw.Below(3)); i < len(causes); i++ {
		causes[(first+i)%len(causes)](o.draw.Between(overloadDelayMin, overloadDelayMax))
	}
	r.Await("the topics are created", harness.StepTimeout, func() bool { return o.creating == 0 })
	for _, owner := range o.owners {
		owner.Close()
	}
	r.AwaitReplicas()
}

func (o *overloadedCluster) addOwner() *clients.TopicOwner {
	name := fmt.Sprint("overload-", len(o.owners))
	owner := clients.AddTopicOwner(o.run, name, name)
	owner.Settings = bulkSettings()
	o.owners = append(o.owners, owner)
	return owner
}

// produce sends large batches to a leader without waiting for the responses.
func (o *overloadedCluster) produce(owner *clients.TopicOwner, leader *harness.Node) {
	owner.Node.Spawn(0, "produce", func(t *task.Task, _ *env.World) {
		own := owner.NewClient()
		conn := own.Broker(t, leader.ID)
		for i := 0; i < overloadBatches && conn != nil; i++ {
			request := harness.ProduceOne(0, owner.Topic, 0, bulkBatch(owner))
			conn.Send(request, false)
			t.Sleep(4 * overloadDelayMin / overloadBatches)
		}
		own.Close()
	})
}

// createTopic creates a topic at a random time during the overload.
func (o *overloadedCluster) createTopic(replicas []*harness.Node) {
	owner, delay := o.addOwner(), o.draw.Between(0, 4*overloadDelayMax)
	o.creating++
	owner.Node.Spawn(0, "create a topic", func(t *task.Task, _ *env.World) {
		t.Sleep(delay)
		owner.Create(t, false, 2, replicas...)
		o.creating--
	})
}

// saturateDisks delays every flush of every node.
func (o *overloadedCluster) saturateDisks(delay time.Duration) {
	for _, n := range o.run.Cluster.All {
		n.Disk().DelayWrites(delay)
	}
	o.check("slow disks", 2*delay)
	for _, n := range o.run.Cluster.All {
		n.Disk().DelayWrites(0)
	}
	o.check("slow disks", delay)
}

// fillRunQueues gives shard 0 of about half of the nodes a backlog of ready tasks.
func (o *overloadedCluster) fillRunQueues(delay time.Duration) {
	for _, n := range o.run.Cluster.All {
		if o.draw.OneIn(2) {
			n.Occupy(0, int(delay/overloadTaskTime), overloadTaskTime)
		}
	}
	o.check("long run queues", delay+time.Second)
}

// stallHost pauses all nodes at once, as a shared host or file system can.
func (o *overloadedCluster) stallHost(delay time.Duration) {
	for _, n := range o.run.Cluster.All {
		resume := n.Pause()
		o.run.World.RunAt(o.run.World.Now().Plus(delay+o.draw.Between(0, 50*time.Millisecond)), resume)
	}
	o.check("a stall of all nodes", delay+time.Second)
}

// check runs the world for a period, and fails the run if the quorum's epoch changes or a broker is
// fenced.
//
// Rule RL-StableUnderOverload: Overload causes no controller election and fences no broker.
func (o *overloadedCluster) check(cause string, period time.Duration) {
	const name = "RL-StableUnderOverload"
	const rule = "Overload causes no controller election and fences no broker."
	w := o.run.World
	w.RunWhile(w.Now().Plus(period), func() bool {
		newest := o.run.NewestImage()
		for _, n := range o.run.Cluster.All {
			if q := n.Quorum(); q != nil && q.Epoch() != o.epoch {
				n.Violation(name, rule, "with %s it went from epoch %d to %d", cause, o.epoch, q.Epoch())
			}
			if b := newest.Broker(n.ID); b != nil && b.Fenced {
				n.Violation(name, rule, "with %s it was fenced", cause)
			}
		}
		return w.Failure() == nil
	})
}
