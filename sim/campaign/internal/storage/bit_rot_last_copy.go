package storage

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// A bit flips in the leader's copy of a record while the only other copy is unavailable:
//
//	down      the follower is down and has left the ISR; it may have to re-replicate a compacted log
//	offline   the same, and it returns with a log that cannot be opened
//	removed   a reassignment removes the follower, and a later one adds it again
//
// In each case both replicas must end up with the record.

const (
	lastCopyTopic = "last-copy"
	recordKey     = "precious"
	// debuggingReplica is a special replica ID. The broker always verifies the records that it returns
	// for a Fetch with this ID.
	debuggingReplica = -2
	// compactionWait bounds the wait for a cleaner, which may be throttled.
	compactionWait = 2 * time.Second
)

type lastCopy struct {
	*clients.TopicOwner
	rot              *BitRot
	draw             chance.Stream
	leader, follower *harness.Node
	dir              string
	compacted        bool
}

// KeepLastCopy runs one of the cases listed above, chosen at random.
func (s *BitRot) KeepLastCopy() {
	r, draw := s.run, chance.New(s.run.Shape.Seed, "last intact copy")
	if r.AwaitQuorum(); r.World.Failure() != nil {
		return
	}
	first := draw.Below(uint64(len(r.Cluster.Brokers)))
	nodes := slices.Concat(r.Cluster.Brokers[first:], r.Cluster.Brokers[:first])
	if !nodes[1].QuorumCanSpare() {
		return
	}
	if !nodes[0].StartsWithout(nodes[1]) {
		nodes[0], nodes[1] = nodes[1], nodes[0]
	}
	c := &lastCopy{TopicOwner: clients.AddTopicOwner(r, "last-copy-owner", lastCopyTopic), rot: s,
		draw: draw, leader: nodes[0], follower: nodes[1], dir: log.DirName(lastCopyTopic, 0)}
	if c.fill(); c.partition() != nil && c.partition().Leader == c.leader.ID {
		[]func(){c.down, c.down, c.offline, c.removed}[c.draw.Below(4)]()
		c.expectRecord()
	}
	s.awaitRepairs()
	c.Close()
}

// fill creates the topic and replicates the record whose key is recordKey. Sometimes compaction
// removes the record after it, which is the follower's last. The offset range that the leader later
// finds corrupt then includes the follower's log end offset.
//
// Limit of IL-LastCopyRecovered: The record has its own batch, which compaction does not rewrite,
// and no flip moves it onto later batches of a compacted log. Otherwise a follower outside the ISR
// cannot repair the leader, and both keep their copies.
func (c *lastCopy) fill() {
	c.compacted = c.Run.Shape.IsShort(config.CleanerBackoffMs)
	c.Settings = [][2]string{{config.CleanupPolicy, config.CleanupDelete},
		{config.RetentionBytes, "-1"}}
	if c.compacted {
		c.Settings[0][1] = config.CleanupCompact
		c.Settings = append(c.Settings, [][2]string{{config.SegmentMs, "20"},
			{config.MinCleanableDirtyRatio, "0"}, {config.MinCompactionLagMs, "0"}}...)
	}
	c.Do("the topic is created", func(t *task.Task) { c.Create(t, false, 1, c.leader, c.follower) })
	c.Await("the topic is known", func(*image.Partition) bool { return true })
	c.write("first")
	c.write(recordKey)
	c.write([]string{"churn", "last", "last", "last"}[c.draw.Below(4)])
	c.Run.AwaitReplicas()
}

func (c *lastCopy) down() {
	c.stopFollower([]func(){c.follower.Kill, c.follower.Stop}[c.draw.Below(2)])
	c.follower.ComeBack()
}

func (c *lastCopy) offline() {
	c.stopFollower(c.follower.Stop)
	// Make the follower's log unopenable by cutting a byte off its last segment. Skip this if the
	// shutdown left a journal, because replaying a journal needs intact segments.
	if d := c.follower.DiskOf(c.dir); d.Names("journal") == nil {
		for _, name := range slices.Backward(d.Names(c.dir)) {
			content, _ := d.Contents(c.dir + "/" + name)
			if strings.HasSuffix(name, ".log") && len(content) > 0 {
				d.Put(c.dir+"/"+name, bytes.Clone(content[:len(content)-1]))
				c.Run.Sometimes(siteOfflineCopy, true)
				break
			}
		}
	}
	c.follower.ComeBack()
}

func (c *lastCopy) removed() {
	c.restartLeader()
	c.flip()
	c.Reassign(c.leader)
	c.Await("the follower is removed", func(p *image.Partition) bool { return len(p.Replicas) == 1 })
	c.Run.World.RunFor(c.draw.Tail(time.Second))
	c.Run.Sometimes(siteRemovedCopy, true)
	c.Reassign(c.leader, c.follower)
}

// stopFollower stops the follower. It then lets the leader compact its log, restarts the leader and
// corrupts the leader's copy of the record.
func (c *lastCopy) stopFollower(stop func()) {
	c.follower.KeepDown()
	stop()
	c.follower.AwaitDown()
	c.Await("the follower leaves the ISR", func(p *image.Partition) bool { return len(p.ISR) == 1 })
	if p := c.partition(); p == nil || p.ISR[0] != c.leader.ID {
		return
	}
	const shared = 4 // the follower's log ends at or below this offset
	for range shared + 1 {
		c.Run.World.RunFor(shape.ExpiryBackoff)
		c.write("churn")
	}
	if w := c.Run.World; c.compacted {
		c.Run.Sometimes(siteCompactedCopy, w.RunWhile(w.Now().Plus(compactionWait), func() bool {
			l := logOf(c.leader, c.Topic.Partition(0))
			return l == nil || l.CompactedEndOffset() <= shared+1
		}))
	}
	c.restartLeader()
	c.flip()
}

// restartLeader restarts the leader, so that it syncs its files and no longer remembers which
// tombstones it has expired.
func (c *lastCopy) restartLeader() {
	n, before := c.leader, c.leader.Incarnations()
	n.Stop()
	n.AwaitServing(before)
}

// flip corrupts the record's batch on the original leader.
func (c *lastCopy) flip() {
	id := c.Topic.Partition(0)
	all := c.batchesWithRecord(c.leader)
	if c.Run.World.Failure() != nil || len(all) == 0 {
		return
	}
	for range flipTriesMax {
		f := drawFlip(c.leader, id, all[c.draw.Below(uint64(len(all)))], true, &c.draw)
		overlapsLater := f.BaseOffset() > f.base && f.BaseOffset() < logOf(c.leader, id).LogEndOffset()
		if !(c.compacted && overlapsLater) && c.rot.inject(f) {
			return
		}
	}
}

// batchesWithRecord returns a node's intact batches that contain the record.
func (c *lastCopy) batchesWithRecord(n *harness.Node) []storedBatch {
	return slices.DeleteFunc(storedBatches(n, c.Topic.Partition(0)),
		func(b storedBatch) bool { return !bytes.Contains(b.Batch, []byte(recordKey)) })
}

// expectRecord reads the partition until both replicas have the record. If the background scrub is
// disabled, the leader detects the corruption only when the record is read.
func (c *lastCopy) expectRecord() {
	w := c.Run.World
	for until := w.Now().Plus(harness.ConvergenceTimeout); w.Failure() == nil; {
		if len(c.batchesWithRecord(c.leader)) > 0 && len(c.batchesWithRecord(c.follower)) > 0 {
			return
		} else if w.Now() >= until {
			c.Run.Violation("IL-LastCopyRecovered", "While any replica has an intact copy of a record, "+
				"all replicas recover it.", c.leader.Name(), "%s lacks the record on node %d or %d",
				c.dir, c.leader.ID, c.follower.ID)
		}
		w.RunFor(c.draw.Between(0, time.Second))
		c.Do("the record is fetched", func(t *task.Task) {
			q := clients.NewFetch(&clients.Cursor{Topic: c.Topic, Offset: 1})
			q.ReplicaState.ID = debuggingReplica
			harness.Call(t, c.Client.Broker(t, c.leader.ID), q)
		})
	}
}

// write commits one batch, whose values equal its keys.
func (c *lastCopy) write(keys ...string) {
	c.Do("a batch is committed", func(t *task.Task) {
		b := batch.NewBuilder()
		for _, key := range keys {
			b.Append(c.World.Clock.Wall(), []byte(key), []byte(key))
		}
		for records := b.Build(); !c.WriteBatch(t, records, check.AcksAll); {
			t.Sleep(client.RetryPause)
		}
	})
}

func (c *lastCopy) partition() *image.Partition {
	return c.Run.NewestImage().Partition(kafka.TopicPartition{Topic: c.Topic.ID})
}

// The coverage sites of the cases.
const (
	siteCompactedCopy = "bit rot: the last intact copy is of a log that the leader has compacted"
	siteOfflineCopy   = "bit rot: the last intact copy is in an offline log"
	siteRemovedCopy   = "bit rot: the last intact copy is of a removed replica"
)
