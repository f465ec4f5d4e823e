package scenarios

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/sim/campaign/internal/checks"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/client"
	"odradek/sim/invariants"
)

// The tombstones and transaction markers of a compacted partition reach their delete horizon while
// a replica is unavailable.

// expiryPasses is the number of cleaner passes allowed for a marker to expire: one removes its
// transaction's records, one sets its delete horizon and one removes it. The rest is margin.
const expiryPasses = 6

// expiry is the scenario's state. At the start of a case, node a is the leader, and a, b and c are
// in the ISR.
type expiry struct {
	*failover
	producer expiryProducer
	// keys counts the keys that newKey has returned.
	keys int
}

// RaceTombstoneExpiry runs two cases, and compares the replicas after each.
func RaceTombstoneExpiry(r *harness.Run, checker *invariants.Checker) {
	r.AwaitQuorum()
	e := &expiry{failover: &failover{TopicOwner: clients.AddTopicOwner(r, "deleter", failoverTopic),
		checker: checker, draw: chance.New(r.Shape.Seed, "expiry")}}
	e.a, e.b, e.c = r.Cluster.Brokers[0], r.Cluster.Brokers[1], r.Cluster.Brokers[2]
	e.Do("the compacted topic is created", e.createCompacted)
	e.Await("the topic is known", func(*image.Partition) bool { return true })
	// Give the log a first batch that has a non-zero epoch and will be compacted.
	r.AwaitReplicas()
	e.elect(e.b)
	e.write("first")
	e.write("first")
	cases := []func(){e.stayDown, e.pauseAfterRefetch, e.leaveAndReturn, e.changeLeaderDuringRefetch,
		e.startInGap}
	for range 2 {
		e.write(e.newKey())
		if r.AwaitReplicas(); r.World.Failure() == nil && e.elect(e.a) {
			cases[e.draw.Below(uint64(len(cases)))]()
		}
		e.write(e.newKey())
		if checks.CompareReplicas(r, checker); r.World.Failure() == nil {
			checker.CheckEpochs()
		}
		e.a, e.b, e.c = e.c, e.a, e.b
	}
	e.awaitExpiry()
	checks.CompareReplicas(r, checker)
	e.keepCleanersBusy()
	e.Close()
}

// deleteDuring replicates a record and an open transaction, and then calls leave, which makes a
// replica unavailable. It then writes a tombstone for the record's key, ends the transaction and
// compacts the log until the tombstone and the transaction marker could have expired.
func (e *expiry) deleteDuring(leave func()) {
	deleted, transactional, commit := e.newKey(), e.newKey(), e.draw.OneIn(3)
	e.write(deleted)
	e.beginTransaction(transactional)
	e.Run.AwaitReplicas()
	leave()
	e.produce(deleted, nil)
	e.endTransaction(commit)
	if commit {
		e.write(transactional)
	}
	// Run another transaction, because a producer's last batch and its marker never expire.
	e.beginTransaction(e.newKey())
	e.endTransaction(!commit)
	e.compact(expiryPasses)
}

// stayDown restarts c after the delete horizon, in some runs after a leader change. The other
// replicas have retained the tombstones and markers that c needs, so c keeps its log.
func (e *expiry) stayDown() {
	e.deleteDuring(func() { e.takeDown(e.c) })
	if e.draw.OneIn(2) {
		e.elect(e.b)
	}
	e.c.ComeBack()
	e.Run.AwaitReplicas()
	if r := e.replicaOn(e.c); r != nil && r.Log.Resets() > 0 && e.Run.World.Failure() == nil {
		e.Run.Violation("I-TombstonesHeld", "A replica that was only down keeps its compacted log.",
			e.c.Name(), "it re-replicates %s-0", failoverTopic)
	}
}

// pauseAfterRefetch makes c re-replicate its log, and then pauses c in the same leader epoch. The
// leader must retain tombstones for c.
func (e *expiry) pauseAfterRefetch() {
	e.loseLog(e.c)
	resume, usual, options := func() {}, e.Client, e.Options()
	// c may be the transaction coordinator, so requests may time out while it is paused. Use a client
	// that tolerates timeouts even though the faults have ended.
	options.Healed = nil
	e.Client = client.New(options, e.a.Address())
	e.deleteDuring(func() { resume = e.c.Pause() })
	resume()
	e.Client.Close()
	e.Client = usual
}

// leaveAndReturn removes c from the assignment while c is down, so that the leader retains no
// tombstones for it. It adds c again before c can delete its log. In some runs the leader restarts
// in between, and so no longer knows which tombstones it has removed.
func (e *expiry) leaveAndReturn() {
	e.deleteDuring(func() {
		e.takeDown(e.c)
		e.Reassign(e.a, e.b)
	})
	if e.draw.OneIn(2) {
		e.takeDown(e.a)
		e.a.ComeBack()
		e.awaitInSync(e.a)
	}
	e.elect(e.a) // elect also adds c back to the assignment
	e.c.ComeBack()
}

// changeLeaderDuringRefetch makes c re-replicate the first part of the log from node a and the rest
// from node b.
func (e *expiry) changeLeaderDuringRefetch() {
	key := e.newKey()
	e.write(key)
	e.compact(1)
	e.produce(key, nil)
	e.compact(int(e.draw.Below(expiryPasses)))
	e.slow(e.a, e.c)
	e.loseLog(e.c)
	e.Run.Within(stepTimeout, func() bool {
		r := e.replicaOn(e.c)
		return r != nil && r.Log.LogEndOffset() > r.Log.LogStartOffset()
	})
	e.elect(e.b)
	e.Run.World.Slow(e.a.Node.Node, e.c.Node.Node, 0)
}

// startInGap leaves node a with uncommitted records. The new leader writes other records at the
// same offsets, and compaction removes them, leaving a gap. DeleteRecords moves the log start
// offset into that gap. Node c then re-replicates the log, and is the leader when node a returns.
func (e *expiry) startInGap() {
	const overwrites = 4
	e.write(e.newKey())
	e.Run.AwaitReplicas()
	gap := e.checker.CommittedEnd(e.Topic.Partition(0)) + 2
	e.partitionLink(e.a, e.b)
	e.partitionLink(e.a, e.c)
	for range overwrites - 1 + e.draw.Below(3) {
		e.writeUncommitted(e.a)
	}
	e.takeDown(e.a)
	e.Run.World.RepairLink(e.a.Node.Node, e.b.Node.Node)
	e.Run.World.RepairLink(e.a.Node.Node, e.c.Node.Node)
	if isr := e.partition().ISR; len(isr) == 1 && isr[0] == e.a.ID {
		e.a.ComeBack() // with a very short lag limit, b and c have left the ISR and cannot take over
		return
	}
	for range overwrites {
		e.write("overwritten")
	}
	e.compact(expiryPasses / 2)
	e.deleteRecords(gap)
	e.awaitInSync(e.b)
	e.loseLog(e.c)
	e.awaitInSync(e.c)
	e.elect(e.c)
	e.a.ComeBack()
}

// awaitExpiry checks that every replica, leader or not, removes its tombstones and markers once all
// are in the ISR.
func (e *expiry) awaitExpiry() {
	r := e.Run
	if r.Cluster.Any(func(n *harness.Node) bool { return len(n.Jumps()) > 0 }) {
		return // after a clock jump, a delete horizon may be days in the future
	}
	deadline := r.World.Now().Plus(harness.ConvergenceTimeout)
	for _, n := range []*harness.Node{e.a, e.b, e.c} {
		for ; r.World.Failure() == nil && e.expirableOn(n) > 0; e.compact(1) {
			if r.World.Now() > deadline {
				r.Violation("IL-TombstonesExpire", "Tombstones and markers expire while the ISR is complete.",
					n.Name(), "%s-0 still has %d", failoverTopic, e.expirableOn(n))
			}
		}
	}
}

func (e *expiry) expirableOn(n *harness.Node) int {
	if r := e.replicaOn(n); r != nil {
		return invariants.CountExpirable(n.Node, r)
	}
	return 0
}

// keepCleanersBusy writes many segments that cannot be merged, so that cleaner passes take long
// enough for the topic's deletion to interrupt one.
func (e *expiry) keepCleanersBusy() {
	e.Do("segments get small", func(t *task.Task) {
		e.Configure(t, [][2]string{{config.SegmentIndexBytes, "16"}, {"index.interval.bytes", "0"}})
	})
	for range 20 {
		e.write(e.newKey())
	}
	e.Run.Within(2*shape.ExpiryBackoff, func() bool {
		return slices.ContainsFunc(e.a.Disk().Names(log.DirName(failoverTopic, 0)),
			func(name string) bool { return strings.HasSuffix(name, ".cleaned") })
	})
}

// compact gives the cleaner time for several passes, and rolls a segment before each.
func (e *expiry) compact(passes int) {
	for range passes {
		e.write(e.newKey())
		e.Run.World.RunFor(2 * shape.ExpiryBackoff)
	}
}

// loseLog restarts a node without the partition's directory.
func (e *expiry) loseLog(n *harness.Node) {
	e.takeDown(n)
	n.Disk().RemoveAll(log.DirName(failoverTopic, 0))
	n.ComeBack()
}

func (e *expiry) awaitInSync(n *harness.Node) {
	e.Await("the replica is in the ISR", func(p *image.Partition) bool {
		return slices.Contains(p.ISR, n.ID) && e.replicaOn(n) != nil
	})
}

func (e *expiry) newKey() string {
	e.keys++
	return fmt.Sprint("key-", e.keys)
}
