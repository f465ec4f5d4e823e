package storage

import (
	"fmt"
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/fault"
)

const (
	siteHangs  = "disks: a file system hangs"
	siteStalls = "disks: one device of several stalls"
	// A hang does not always take effect at once: up to 1<<sparedBitsMax further file system calls may
	// still return.
	sparedBitsMax = 7
	// The typical time between two hangs during the faults, and their typical length.
	hangInterval, hangTime = 150 * time.Millisecond, 200 * time.Millisecond
)

// hangLater hangs one of a serving node's file systems for a while, during the faults.
func (w *Disks) hangLater() {
	r, draw := w.run, &w.hangs
	r.World.RunAt(r.World.Now().Plus(draw.Tail(hangInterval)), func() {
		if r.Healed {
			return
		}
		w.hangLater()
		n := oneOf(draw, r.Cluster.Brokers)
		metadata := sim.LogDir{Path: metadataPath, Disk: n.Disk()}
		dir := oneOf(draw, append(slices.Clone(n.LogDirs), metadata))
		if len(n.Shards()) > 0 {
			hang := func() { dir.Disk.Hang(draw.Uint64(), draw.Below(1<<draw.Below(sparedBitsMax))) }
			r.WithFaults(hang, fault.DiskStall)
			r.World.RunAt(r.World.Now().Plus(draw.Tail(hangTime)), dir.Disk.Thaw)
		}
	})
}

// hang checks that a node applies metadata and serves its other disks while the target disk does
// not respond. The target must then recover without a restart of the node.
func (s *scenario) hang() {
	n, r, draw := s.node, s.run, &s.hangs
	// Restart first: a writeback error left over from the fault phase could otherwise fail the disk
	// during this scenario.
	s.restartWith(func() {})
	s.settle()
	s.move(s.probe, oneOf(draw, s.others))
	var owners [3]*clients.TopicOwner
	create := func(i int) {
		name := fmt.Sprint("disk-hang-", i)
		owners[i] = clients.AddTopicOwner(r, name, name)
		owners[i].Do("a topic is created", func(t *task.Task) { owners[i].Create(t, false, 1, n) })
	}
	for i := range 2 {
		create(i)
		s.move(disksReplica{node: n, topic: owners[i].Topic.Name}, s.target)
	}
	s.settle()
	process := n.Incarnations()
	s.scripted = true
	defer func() { s.scripted = false }()
	thaw := s.stopTarget()
	steps := []func(){
		func() { owners[0].Do("a topic on the hung disk is deleted", owners[0].Delete) },
		func() { create(2) },
		func() {
			s.owner.Do("a move is requested", func(t *task.Task) {
				requestMove(t, s.owner.Actor, n, disksReplica{topic: owners[1].Topic.Name}, s.others[0])
			})
		},
	}
	for first, i := int(draw.Below(3)), 0; i < len(steps); i++ {
		steps[(first+i)%len(steps)]()
	}
	s.await("a node with a hung disk applies metadata", func() harness.Blocker {
		for _, shard := range n.Shards() {
			if m := shard.Metadata(); m.Topic(owners[0].Topic.Name) != nil ||
				m.Topic(owners[2].Topic.Name) == nil {
				return harness.Blockerf(ruleIsolation, "%s lags while %s hangs", n.Name(), s.target.Path)
			}
		}
		return harness.Blocker{}
	})
	r.Sometimes(siteHangs, s.target.Disk.Hung())
	s.write()
	s.awaitOthersServed()
	thaw()
	s.await("a node is ready once its disk responds", func() harness.Blocker {
		if reason := n.NotReady(); reason != "" {
			return harness.Blockerf(ruleIsolation, "%s is not ready: %s", n.Name(), reason)
		}
		return harness.Blocker{}
	})
	s.settle()
	for _, o := range owners[1:] {
		s.await("a disk that no longer hangs accepts writes", func() harness.Blocker {
			if code := send(o, check.AcksAll); code != kafka.None || n.Incarnations() != process {
				return harness.Blockerf(ruleIsolation, "Produce to %s fails with %v in process %d of %s",
					o.Topic.Name, code, n.Incarnations(), n.Name())
			}
			return harness.Blocker{}
		})
		o.Close()
	}
}

// stopTarget hangs the target's file system, or stalls only its device. The broker's calls fail in
// the first case and block in the second, which exercises different code.
func (s *scenario) stopTarget() (thaw func()) {
	d, draw := s.target.Disk, &s.hangs
	stalls := draw.OneIn(2)
	if s.run.Sometimes(siteStalls, stalls); stalls {
		d.Stall()
		return d.Resume
	}
	d.Hang(draw.Uint64(), draw.Below(2)*draw.Below(8))
	return d.Thaw
}

// awaitOthersServed waits until the node's replicas on all disks except the target are in the ISR.
func (s *scenario) awaitOthersServed() {
	s.await("the replicas on the other disks of a node with a hung one are served",
		func() harness.Blocker {
			for _, r := range replicasOf(s.node) {
				if copies := r.copies(); len(copies) == 1 && copies[0] != s.target && !serves(s.node, r) {
					return harness.Blockerf(ruleIsolation, "%s does not serve %s in %s while %s hangs",
						s.node.Name(), r.name(), copies[0].Path, s.target.Path)
				}
			}
			return harness.Blocker{}
		})
}
