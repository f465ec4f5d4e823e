package scenarios

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/remote"
	"odradek/core/task"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/client"
	"odradek/sim/fault"
	"odradek/sim/simobjects"
)

const (
	// corruptionTimeout is how long a broker may take to report a damaged object.
	corruptionTimeout = 10 * time.Second
	// isolatedRestartMax is less than any timeout of a request to the store.
	isolatedRestartMax = 8 * time.Second
)

// tieredTopic is a scripted client whose topic keeps nothing locally once it is uploaded.
type tieredTopic struct{ uncleanElection }

// SuitsBucket reports whether a run can create, upload and delete a tiered topic.
func SuitsBucket(s *shape.Shape) bool { return s.Tiering != nil && !s.Traits.DeletionDisabled }

func newTieredTopic(r *harness.Run, name string, unclean bool, on ...*harness.Node) *tieredTopic {
	r.AwaitReplicas()
	g := &tieredTopic{uncleanElection{TopicOwner: clients.AddTopicOwner(r, "tiered-"+name, name)}}
	g.Settings = [][2]string{{config.RemoteStorageEnable, "true"}, {config.LocalRetentionBytes, "0"},
		{config.RetentionBytes, "-1"}, {config.CleanupPolicy, config.CleanupDelete}}
	g.Do("the topic is made", func(t *task.Task) { g.Create(t, unclean, 1, on...) })
	return g
}

// offload writes batches, and waits until a node has them only in the bucket.
func (g *tieredTopic) offload(n *harness.Node, batches int) {
	g.Do("records to upload", func(t *task.Task) { g.shared += g.write(t, batches, true) })
	g.Run.Await("the records are offloaded", harness.StepTimeout, func() bool {
		r := n.Replica(g.Topic.Name, 0)
		return r != nil && r.Log.LocalStartOffset() >= g.shared
	})
}

// fetch reads at an offset once. It returns nil if there is no response.
func (g *tieredTopic) fetch(t *task.Task, at kafka.Offset) *kmsg.FetchResponseTopicPartition {
	k := &clients.Cursor{Topic: g.Topic, Offset: at}
	_, response := g.CallLeader(t, g.Topic.Partition(0), clients.NewFetch(k))
	if reply, ok := response.(*kmsg.FetchResponse); ok {
		return clients.FetchResult(reply, k)
	}
	return nil
}

// CorruptBucket loses or corrupts a remote segment. Its offsets must fail with an error that does
// not reset consumers, later offsets must stay readable, and a repaired object must be read again.
func CorruptBucket(r *harness.Run) {
	draw := chance.New(r.Shape.Seed, "damaged bucket")
	n := r.Cluster.Brokers[draw.Below(uint64(len(r.Cluster.Brokers)))]
	g := newTieredTopic(r, "damaged", false, n)
	g.offload(n, 2)
	intactFrom, first := g.shared, len(g.kept)
	g.offload(n, 2)
	keys := slices.DeleteFunc(r.Bucket.Keys(remote.PartitionPrefix(g.Topic.Partition(0))),
		func(key string) bool { return !strings.Contains(key, "/00000000000000000000-") })
	var originals [][]byte
	for _, key := range keys {
		data := r.Bucket.Peek(key)
		corrupted := bytes.Clone(data)
		corrupted[draw.Below(uint64(len(data)))] ^= 4
		r.Bucket.Tamper(key, [][]byte{nil, corrupted, data[:len(data)/2]}[draw.Below(3)])
		originals = append(originals, data)
	}
	g.Do("the damaged segment is read", g.expectError)
	all := g.kept
	g.from, g.kept = intactFrom, all[first:]
	g.Do("the intact segments are read", g.read)
	for i, key := range keys {
		r.Maintain(func() { r.Bucket.Tamper(key, originals[i]) })
	}
	g.from, g.kept = 0, all
	g.Do("the repaired segment is read", g.read)
	g.Close()
}

func (g *tieredTopic) expectError(t *task.Task) {
	const expected = "A damaged object gives an error, never a reset or records."
	for until := t.Now().Plus(corruptionTimeout); t.Now() < until; t.Sleep(client.RetryPause) {
		part := g.fetch(t, 0)
		if part == nil {
			continue
		}
		code := kafka.ErrorCode(part.ErrorCode)
		if len(part.RecordBatches) > 0 || code == kafka.ErrOffsetOutOfRange {
			g.Run.Violation("O-Content", expected, g.Name, "Fetch returned %v and %d bytes", code,
				len(part.RecordBatches))
		}
		if code != kafka.None && !g.Run.Tolerates(code) {
			return
		}
	}
	g.Run.Violation("O-Content", expected, g.Name, "Fetch returned no error for %v", corruptionTimeout)
}

// IsolateBucket makes the store fail or hang. Writes, local reads and a restart must be unaffected.
func IsolateBucket(r *harness.Run) {
	draw := chance.New(r.Shape.Seed, "isolated bucket")
	n := r.Cluster.Brokers[draw.Below(uint64(len(r.Cluster.Brokers)))]
	g := newTieredTopic(r, "isolated", false, n)
	g.offload(n, 2)
	outage := simobjects.Outage{Reads: true, Writes: true,
		Err: []error{nil, env.ErrUnavailable, env.ErrDenied}[draw.Below(3)]}
	end, uploaded := r.Bucket.Begin(outage), g.kept
	g.from, g.kept = g.shared, nil
	for restarts := range 2 {
		g.Do("records during an outage", func(t *task.Task) {
			g.fetch(t, 0)
			g.write(t, 2, true)
			t.Sleep(2 * r.Shape.Tiering.TaskInterval)
			g.read(t)
		})
		if began := r.World.Now(); restarts == 0 && (r.Shape.Nodes == 1 || n.QuorumCanSpare()) {
			n.Restart(shape.CleanShutdown)
			n.AwaitDown()
			if took := r.World.Now().Since(began); took > isolatedRestartMax && r.Shape.Nodes == 1 {
				n.Violation("O-Isolated", "An outage of the store delays no shutdown.", "it took %v", took)
			}
			n.AwaitServing(0)
			r.AwaitReplicas()
		}
	}
	end()
	g.from, g.kept = 0, slices.Concat(uploaded, g.kept)
	g.Do("all is read", g.read)
	g.Close()
	r.AwaitSlowDisks()
}

// ElectOverBucket elects a replica that lacks uploaded records. The bucket wins: the new leader
// must serve them, and the old leader must discard only what it had not uploaded.
func ElectOverBucket(r *harness.Run) {
	draw := chance.New(r.Shape.Seed, "unclean tiered election")
	r.AwaitQuorum()
	a, b := twoToSpare(r, &draw)
	if a == nil {
		return
	}
	g := newTieredTopic(r, harness.UncleanTopic, false, a, b)
	g.offload(a, 2)
	g.Await("both have them", func(p *image.Partition) bool { return len(p.ISR) == 2 })
	g.crashInAdoption(b, draw.Fork("crash"))
	if draw.OneIn(2) {
		g.loseMarker(a, b, &draw)
		g.Close()
		r.AwaitSlowDisks()
		return
	}
	r.World.PartitionLink(a.Node.Node, b.Node.Node)
	g.Do("a record for the leader only", func(t *task.Task) {
		one := g.NextBatch()
		g.WriteBatch(t, one, 1)
		g.kept, g.shared = append(g.kept, sentPart(one)), g.shared+one.NextOffset()-one.BaseOffset()
	})
	g.Await("a replica leaves the ISR", func(p *image.Partition) bool { return len(p.ISR) == 1 })
	if t := r.NewestImage().Topic(g.Topic.Name); t == nil || t.Partition(0).Leader != a.ID ||
		t.Partition(0).LeaderEpoch != 0 {
		r.World.RepairLink(a.Node.Node, b.Node.Node)
		g.Close()
		return
	}
	g.offload(a, 1+int(draw.Below(2)))
	end := r.Bucket.Begin(simobjects.Outage{Node: a.Name(), Writes: true, Err: env.ErrThrottled})
	g.Do("records that will be lost", func(t *task.Task) { g.write(t, int(draw.Below(3)), false) })
	// Node a must not upload the lost records before it learns that it is deposed.
	g.replaceLeader(a, b, true, 1+int(draw.Below(3)))
	end()
	r.Sometimes("campaign: the bucket wins an unclean election", true)
	g.Close()
	r.AwaitSlowDisks()
}

// crashInAdoption may cut a node's power once, while it replaces its log with the bucket's. Under
// flush.policy=background that would need another unclean election.
func (g *tieredTopic) crashInAdoption(n *harness.Node, draw chance.Stream) {
	r := n.Run
	armed := !r.Shape.Durability.BackgroundFlush && draw.OneIn(2)
	r.OnEvent(func(on *harness.Node, e harness.Event) {
		adopts := e.Kind == "remote manifest is adopted" && e.Subject == harness.UncleanTopic
		if armed && on == n && adopts {
			armed = false
			r.World.RunAt(r.World.Now().Plus(draw.Tail(5*time.Millisecond)), func() {
				r.WithFaults(func() { r.World.Plan().During(n.PowerLoss) }, fault.NodePowerLoss)
				g.Client.Close() // it expects a response to every request
			})
		}
	})
}
