package scenarios

import (
	"slices"
	"time"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// Some cluster runs limit the bandwidth between nodes during the fault phase. The usual workloads
// write too little to saturate a link for long, so a scenario saturates one deliberately.
const (
	limitedLinksOneIn = 6
	// saturatedBandwidth is in bytes per second, and bulkBatchBytes the size of a batch sent over it.
	saturatedBandwidth = 64 << 10
	bulkBatchBytes     = 8 << 10
	// backlogBatches is a backlog that takes several fetch timeouts to cross the link.
	backlogBatches = 6 * saturatedBandwidth / bulkBatchBytes
	// overload is the producer's rate as a multiple of the bandwidth.
	overload = 4
	// defaultLag is the default of replica.lag.time.max.ms.
	defaultLag = 10 * time.Second
)

// LimitBandwidth limits about half of the links between nodes to between 8 KiB/s and 1 MiB/s.
func LimitBandwidth(r *harness.Run) {
	draw := chance.New(r.Shape.Seed, "limited links")
	if !draw.OneIn(limitedLinksOneIn) {
		return
	}
	for i, a := range r.Cluster.All {
		for _, b := range r.Cluster.All[:i] {
			if draw.OneIn(2) {
				r.World.LimitBandwidth(a.Node.Node, b.Node.Node, 8<<10<<draw.Below(8))
			}
		}
	}
}

// saturatedLink is a partition whose leader, a, has a slow link to its follower b.
type saturatedLink struct{ failover }

// SaturateLink checks that a follower catches up over a slow link, and then stays in the ISR while
// a producer writes faster than the link. It runs only with the default timeouts: with short
// timeouts, followers leave the ISR even on a fast link.
func SaturateLink(r *harness.Run) {
	draw, nodes := chance.New(r.Shape.Seed, "saturated link"), r.Cluster.Brokers
	r.AwaitReplicas()
	first := draw.Below(3)
	l := &saturatedLink{failover{TopicOwner: clients.AddTopicOwner(r, "bulk", "bulk"),
		a: nodes[first], b: nodes[(first+1)%3], c: nodes[(first+2)%3]}}
	l.Settings = bulkSettings()
	l.Do("the topic is created", func(t *task.Task) { l.Create(t, false, 2, l.a, l.b, l.c) })
	l.commit()
	r.AwaitReplicas()
	r.World.LimitBandwidth(l.a.Node.Node, l.b.Node.Node, saturatedBandwidth)
	l.catchUp()
	l.overload(int16(draw.Below(3)) - 1)
	r.World.LimitBandwidth(l.a.Node.Node, l.b.Node.Node, 0)
	l.Close()
	r.AwaitReplicas()
}

// bulkSettings returns the topic settings that bulkBatch requires.
func bulkSettings() [][2]string {
	return [][2]string{{"segment.bytes", "4194304"}, {"max.message.bytes", "1048576"},
		{"segment.ms", shape.Forever}, {"retention.bytes", "-1"}}
}

func bulkBatch(o *clients.TopicOwner) batch.Batch {
	return o.BuildBatch(client.Shape{Records: 1, ValueBytes: bulkBatchBytes})
}

// catchUp restarts the follower with a backlog.
func (l *saturatedLink) catchUp() {
	l.b.TakeDown()
	l.Do("a backlog is written", func(t *task.Task) {
		for range backlogBatches {
			l.WriteBatch(t, bulkBatch(l.TopicOwner), check.AcksLeader)
		}
	})
	l.b.ComeBack()
	l.Run.AwaitReplicas()
	l.Run.AwaitQuorum()
}

// overload produces faster than the link carries, without waiting for responses.
func (l *saturatedLink) overload(acks int16) {
	r, leader := l.Run, l.replicaOn(l.a)
	if r.World.Failure() != nil || leader == nil || !leader.Leads() {
		return
	}
	until, done := r.World.Now().Plus(2*defaultLag), false
	l.Node.Spawn(0, "overload", func(t *task.Task, _ *env.World) {
		for conn := l.Client.Broker(t, l.a.ID); conn != nil && r.World.Now() < until; {
			request := harness.ProduceOne(acks, l.Topic, 0, bulkBatch(l.TopicOwner))
			request.TimeoutMillis = 30_000
			conn.Send(request, acks != 0)
			t.Sleep(time.Second * bulkBatchBytes / saturatedBandwidth / overload)
		}
		l.Client.Close()
		done = true
	})
	const backlogMax = kafka.Offset(defaultLag / time.Second * saturatedBandwidth / bulkBatchBytes)
	r.Await("the producer ends", harness.StepTimeout, func() bool {
		backlog := leader.Log.LogEndOffset() - leader.HighWatermark()
		if !slices.Contains(leader.ISR(), l.b.ID) || backlog > backlogMax {
			l.b.Violation("IL-Backpressure", "A follower on a saturated link stays in the ISR, "+
				"and within replica.lag.time.max.ms of its leader.",
				"with acks=%d the ISR is %v and %d batches are unreplicated", acks, leader.ISR(), backlog)
		}
		return done
	})
}
