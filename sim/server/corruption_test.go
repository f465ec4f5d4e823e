package server_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/client"
	"odradek/sim/server"
)

const (
	firstSegment = "orders-0/00000000000000000000.log"
	batchCount   = 20
)

// corruptionTest is an idle cluster with one partition of equally large batches, all synced to
// disk.
type corruptionTest struct {
	*ordersCluster
	intact []byte
}

func newCorruptionTest(t *testing.T, settings ...config.Entry) *corruptionTest {
	r := &corruptionTest{ordersCluster: withOrders(newRig(t, sim.Config{Seed: 1}))}
	r.addNodes(server.Config{Cluster: nodeIDs(1, 2, 3), Settings: config.Sources{Flags: settings}},
		1, 2, 3)
	r.doWithin(time.Minute, func(on *task.Task, of *client.Client) {
		for r.topic.Topic.IsZero() {
			r.createOrders(on, of)
		}
		b := batch.NewBuilder()
		b.Append(-1, nil, make([]byte, 20_000))
		records := b.Build()
		for last := kafka.Offset(0); last < batchCount-1; {
			last, _ = r.produce(on, of, records)
		}
	})
	for _, n := range r.nodes {
		before := n.Incarnations()
		n.Stop()
		r.await("a restart", func() bool { return n.Incarnations() > before && r.converged() })
	}
	r.await("the preferred leader", func() bool {
		p := r.nodes[0].Shards()[0].Metadata().Partition(r.topic)
		return p.Leader == p.Replicas[0]
	})
	r.world.RunFor(2 * time.Second)
	r.intact, _ = r.leader().Disk().Contents(firstSegment)
	return r
}

// await is like rig.await for a condition that is too expensive to check after each event.
func (r *corruptionTest) await(what string, holds func() bool) {
	r.t.Helper()
	for i := 0; !holds(); i++ {
		if !r.world.RunFor(200*time.Millisecond) || i == 200 {
			r.t.Fatalf("timed out waiting for: %s", what)
		}
	}
}

// converged reports whether all nodes serve, are in the ISR and have the original bytes.
func (r *corruptionTest) converged() bool {
	for _, n := range r.nodes {
		stored, _ := n.Disk().Contents(firstSegment)
		if !n.Up() || !n.Serves() || len(n.Shards()[0].Metadata().Partition(r.topic).ISR) < 3 ||
			r.intact != nil && !bytes.Equal(stored, r.intact) {
			return false
		}
	}
	return true
}

func (r *corruptionTest) flip(n *server.Node, number, at int) {
	r.t.Helper()
	if !n.Disk().Corrupt(firstSegment, int64(number*len(r.intact)/batchCount+at), 1) {
		r.t.Fatal("the batch is not on disk")
	}
}

func (r *corruptionTest) follower() *server.Node { return r.nodes[int(r.leader().ID)%3] }

func TestNewFollowerOfCorruptLeader(t *testing.T) {
	suite.LongOnly(t)
	for field, at := range map[string]int{"base offset": 7, "high base offset": 1, "length": 10,
		"leader epoch": 15, "magic": 16, "record": 200} {
		t.Run(field, func(t *testing.T) {
			r := newCorruptionTest(t)
			follower := r.follower()
			r.flip(r.leader(), 5, at)
			follower.Kill()
			follower.Disk().RemoveAll("orders-0")
			r.await("the repair", r.converged)
			if r.countLogged("handing over leadership of a corrupt") != 1 ||
				r.countLogged("rejected a fetch") > 0 {
				t.Error("the leader must hand over once, and send nothing corrupt")
			}
		})
	}
}

func TestConsumerRetryTriggersRepair(t *testing.T) {
	r := newCorruptionTest(t)
	r.flip(r.leader(), 5, 200)
	r.doWithin(time.Minute, func(on *task.Task, of *client.Client) {
		for range 2 {
			r.fetch(on, mustConnect(func() *client.Conn { return of.Leader(on, r.topic) }), 5, "")
			on.Sleep(100 * time.Millisecond)
		}
	})
	r.await("the repair", r.converged)
}

// A replica tries to repair itself as soon as it has handed over, however long its attempts have
// failed. The controller may soon make it the leader again, and a leader cannot re-replicate.
func TestHandOverEndsTheRepairsPause(t *testing.T) {
	suite.LongOnly(t)
	// With a short lag time, the periodic check of the ISR hands over between two attempts.
	r := newCorruptionTest(t, config.Entry{Name: config.ScrubIntervalMs, Value: "1000"},
		config.Entry{Name: config.ReplicaLagTimeMs, Value: "1000"})
	leader, follower := r.leader(), r.follower()
	r.reassign(leader, "orders", int32(leader.ID), int32(follower.ID))
	r.world.RunFor(time.Second)
	follower.KeepDown()
	follower.Kill()
	r.world.RunFor(15 * time.Second)
	r.flip(leader, 5, 200)
	r.world.RunFor(10 * time.Second) // the attempts fail, and their pauses grow
	follower.ComeBack()
	r.rig.await("the hand-over", func() bool {
		return r.countLogged("handing over leadership of a corrupt") > 0
	})
	r.world.RunFor(200 * time.Millisecond)
	if stored, _ := leader.Disk().Contents(firstSegment); !bytes.Equal(stored, r.intact) {
		t.Error("the former leader is still waiting for its next attempt")
	}
}

// A single fetch from a closed segment detects corruption, even if the segment is in the page cache
// and was verified earlier.
func TestReadOfAClosedSegmentTriggersRepair(t *testing.T) {
	suite.LongOnly(t)
	r := newCorruptionTest(t, config.Entry{Name: "log.segment.bytes", Value: "1048576"},
		config.Entry{Name: config.ScrubBytesPerSecond, Value: "0"})
	r.doWithin(time.Minute, func(on *task.Task, of *client.Client) {
		b := batch.NewBuilder()
		b.Append(-1, nil, make([]byte, 700_000))
		r.produce(on, of, b.Build())
	})
	offset := kafka.Offset(5)
	consume := func(on *task.Task, of *client.Client) {
		r.fetch(on, mustConnect(func() *client.Conn { return of.Leader(on, r.topic) }), offset, "")
	}
	l := r.leader().Shards()[0].Replica(r.topic).Log
	r.doWithin(time.Minute, consume)
	if l.NoteRead(5, 6, 0) || l.NoteRead(batchCount, batchCount+1, 0) {
		t.Error("a verified range and a recent append must not need verification")
	}
	if !l.NoteRead(4, 6, 0) {
		t.Error("a partly verified range must need verification")
	}
	offset++ // use a new offset, because refetching the same one would trigger verification by itself
	r.flip(r.leader(), 6, 200)
	r.world.RunFor(61 * time.Second)
	r.doWithin(time.Minute, consume)
	r.await("the repair", r.converged)
}

// Batches 2, 4 and 6 are each intact on only one replica, a different one for each batch. Batch 15
// is corrupt on all replicas.
func TestRepairKeepsTheLastCopy(t *testing.T) {
	suite.LongOnly(t)
	r := newCorruptionTest(t, config.Entry{Name: config.ScrubIntervalMs, Value: "1000"})
	for i, n := range r.nodes {
		r.flip(n, 2+2*i, 9)
		r.flip(n, 2+2*((i+1)%3), 300)
		r.flip(n, 15, 100)
	}
	r.intact[15*len(r.intact)/batchCount+100] ^= 1
	r.world.RunFor(time.Minute)
	r.await("the repair of all other batches", r.converged)
	if r.countLogged("delete-records orders --partition 0 --before 16") != 3 ||
		r.countLogged("handing over leadership of a corrupt") > 12 {
		t.Error("each node must log the remedy once, and leadership must settle")
	}
}

// The follower's log is offline after a restart, but holds the only intact copy of batch 2, so the
// leader must be repaired from it. Batch 15 is corrupt on all replicas, and the follower must keep
// its log.
func TestOfflineLogRepairsTheLeaderAndStays(t *testing.T) {
	suite.LongOnly(t)
	r := newCorruptionTest(t)
	follower, half := r.follower(), r.intact[:len(r.intact)/2]
	follower.Kill()
	for _, n := range r.nodes {
		r.flip(n, 2, 100)
		r.flip(n, 15, 100)
	}
	follower.Disk().Put(firstSegment, half)
	r.world.RunFor(15 * time.Second)
	if stored, _ := follower.Disk().Contents(firstSegment); !bytes.Equal(stored, half) {
		t.Fatal("the follower deleted its log")
	}
	restored := r.leader()
	if stored, _ := restored.Disk().Contents(firstSegment); !bytes.HasPrefix(stored, half) {
		t.Fatal("the leader was not repaired from the offline log")
	}
	restored.Kill()
	restored.Disk().Put(firstSegment, r.intact)
	r.await("the repair", r.converged)
}

// The scrub must resume where it stopped, because a full pass takes 10 seconds and the node never
// runs for more than 4.
func TestScrubResumesAfterRestarts(t *testing.T) {
	suite.LongOnly(t)
	r := newCorruptionTest(t, config.Entry{Name: config.ScrubBytesPerSecond, Value: "65536"})
	n := r.follower()
	n.Kill()
	n.Disk().RemoveAll("odradek.scrub-0")
	r.flip(n, batchCount-1, 100)
	restarts := 0
	for ; restarts < 20 && r.countLogged("found a corrupt batch") == 0; restarts++ {
		r.await("a restart", func() bool { return n.Up() && n.Serves() })
		r.world.RunFor(4 * time.Second)
		n.Kill()
	}
	if restarts < 2 || restarts == 20 {
		t.Errorf("the scrub reached the last batch after %d restarts", restarts)
	}
}

func TestNewVoterOfCorruptMetadata(t *testing.T) {
	suite.LongOnly(t)
	const dir = kafka.MetadataTopic + "-0"
	for suffix, snapshotBytes := range map[string]string{".log": "10000000", ".checkpoint": "500"} {
		t.Run(suffix, func(t *testing.T) {
			r := newCorruptionTest(t, config.Entry{Name: config.MetadataSnapshotBytes, Value: snapshotBytes})
			for _, n := range r.nodes[:2] {
				for _, name := range n.Disk().Names(dir) {
					if strings.HasSuffix(name, suffix) {
						r.await("writeback", func() bool { return n.Disk().Corrupt(dir+"/"+name, 70, 1) })
					}
				}
			}
			n := r.nodes[2]
			n.Kill()
			before := n.Incarnations()
			r.emptyDisk(n)
			r.await("the new disk to catch up", r.converged)
			if n.Incarnations() != before+1 || r.countLogged("replacing corrupt metadata") == 0 {
				t.Errorf("%d starts: %v", n.Incarnations()-before, n.LastWord())
			}
		})
	}
}

// The leader sends new batches to ISR followers without verifying them. Here a batch is corrupted
// before the followers fetch it, and they must reject it.
func TestFollowersRejectACorruptResponse(t *testing.T) {
	suite.LongOnly(t)
	for _, at := range []int{0, 7, 8, 11, 12, 15, 16, 17, 65} {
		t.Run(fmt.Sprint("byte ", at), func(t *testing.T) {
			r := newCorruptionTest(t)
			leader, starts := r.leader(), 0
			for _, n := range r.nodes {
				if starts += n.Incarnations(); n != leader {
					n.Disk().StallUntil(r.world.Now().Plus(700 * time.Millisecond))
				}
			}
			b := batch.NewBuilder()
			b.Append(-1, nil, make([]byte, 20_000))
			records := b.Build()
			for range 2 {
				r.intact, _ = leader.Disk().Contents(firstSegment)
				r.spawn(func(on *task.Task, _ *env.World, of *client.Client) { r.produce(on, of, records) })
				r.world.RunFor(200 * time.Millisecond)
			}
			leader.Disk().Corrupt(firstSegment, int64(len(r.intact)+at), 0x80)
			r.await("the truncation of the unacknowledged batch", r.converged)
			for _, n := range r.nodes {
				starts -= n.Incarnations()
			}
			if rejected := r.countLogged("rejected a fetch"); starts != 0 || rejected == 0 || rejected > 4 {
				t.Errorf("%d restarts, %d rejected responses", -starts, rejected)
			}
		})
	}
}
