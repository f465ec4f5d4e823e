package scenarios

import (
	"time"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
	"odradek/sim/client"
	"odradek/sim/simobjects"
)

// loseMarker uploads a transaction's record but not its marker, and then elects b, which lacks the
// marker. No coordinator will write it again, so b must take the outcome from the bucket.
func (g *tieredTopic) loseMarker(a, b *harness.Node, draw *chance.Stream) {
	r, commit, at := g.Run, draw.OneIn(2), g.shared
	e := &expiry{failover: &failover{TopicOwner: g.TopicOwner}}
	e.beginTransaction("key")
	leader := a.Replica(g.Topic.Name, 0)
	if leader == nil || leader.LastStableOffset() != at || leader.HighWatermark() != at+1 {
		e.endTransaction(false)
		return
	}
	r.World.RunFor(3 * r.Shape.Tiering.TaskInterval) // local retention rolls the segment
	var end func()
	key, process := remote.ManifestKey(g.Topic.Partition(0)), a.Incarnations()
	r.Bucket.Observe(func(c simobjects.Change) {
		var m remote.Manifest
		if end == nil && c.Key == key && remote.DecodeDocument(key, c.New, &m) == nil && m.End > at {
			end = r.Bucket.Begin(simobjects.Outage{Node: a.Name(), Writes: true, Err: env.ErrThrottled})
		}
	})
	r.World.PartitionLink(a.Node.Node, b.Node.Node)
	e.endTransaction(commit)
	if r.World.RunFor(time.Second); leader.Log.LogEndOffset() == at+1 { // b is the coordinator
		end = func() {}
		r.World.RepairLink(a.Node.Node, b.Node.Node)
		return
	}
	r.Await("the transaction is uploaded", harness.StepTimeout, func() bool { return end != nil })
	p := r.NewestImage().Partition(g.Topic.Partition(0))
	if r.World.Failure() == nil && p.Leader == a.ID && len(p.ISR) == 1 && a.Incarnations() == process {
		_, kind := g.marker(at + 1) // the transaction may have timed out instead
		g.electAfterKill(a, b)
		if found, again := g.marker(at + 1); !found || again != kind {
			r.Violation("O-Transparent", "A transaction keeps its outcome in an unclean election.",
				b.Name(), "the marker at offset %d was %v, and is %v (found: %v)", at+1, kind, again, found)
		}
		r.Sometimes("campaign: a marker is recovered from the bucket", true)
	}
	r.World.RepairLink(a.Node.Node, b.Node.Node)
	if a.ComeBack(); end != nil {
		end()
	}
	r.AwaitReplicas()
}

func (g *tieredTopic) electAfterKill(a, b *harness.Node) {
	a.TakeDown()
	g.Await("the partition has no leader",
		func(p *image.Partition) bool { return p.Leader == kafka.NoBroker })
	g.Do("the other one is elected", g.elect)
	g.Await("the other one leads", func(p *image.Partition) bool { return p.Leader == b.ID })
}

// marker fetches the transaction marker at an offset, which must be stable.
func (g *tieredTopic) marker(at kafka.Offset) (found bool, kind batch.ControlType) {
	g.Do("the marker is read", func(t *task.Task) {
		until := t.Now().Plus(corruptionTimeout)
		for ; !found && t.Now() < until; t.Sleep(client.RetryPause) {
			if part := g.fetch(t, at); part != nil && kafka.Offset(part.LastStableOffset) > at {
				if b, _, err := batch.Next(part.RecordBatches); err == nil && b.IsControl() {
					_, kind, found = batch.ReadEnd(b)
				}
			}
		}
	})
	return found, kind
}
