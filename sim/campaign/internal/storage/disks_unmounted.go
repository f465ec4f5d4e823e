package storage

import (
	"fmt"
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/protocol/dirstate"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/client"
	"odradek/sim/fault"
)

// A node that boots without one of its data disks finds an empty mount point, and must leave it
// alone. If the operator initializes it by mistake, the node formats it and may re-replicate to it.
// Mounting the disk again hides those files. They can hold the last copy of new records, so the
// operator finally adds the hidden directory to log.dirs under another path.

const (
	// unmountInterval is the typical time between two reboots without a disk during the faults.
	unmountInterval = 1500 * time.Millisecond
	// reactionTime bounds the wait for a state that a scenario tries to reach but does not require.
	reactionTime = 3 * time.Second
)

// unmount configures an empty mount point in place of a data disk for the node's next process.
func (w *Disks) unmount(n *harness.Node, dir, empty sim.LogDir) {
	w.unmounted[n], n.MountPoint, n.LostLogDir = dir, empty.Disk, true
	n.Inject(fault.DiskBitRot, dir.Path+" is not mounted", func() { replace(n, empty) })
}

// initialized does what `odradek init` does.
func initialized(n *harness.Node, dir sim.LogDir) sim.LogDir {
	n.Run.Maintain(func() { dir.Disk.Put(dirstate.InitializedFile, nil) })
	return dir
}

// isInUse reports whether a serving node has a replica in a directory.
func isInUse(n *harness.Node, dir sim.LogDir) bool {
	for _, shard := range n.Shards() {
		for id := range shard.Replicas() {
			if path, _ := shard.LogDirOf(id); path == dir.Path {
				return true
			}
		}
	}
	return false
}

// mount undoes unmount. It returns the former mount point, whose files the disk now hides, as a log
// directory with a new path.
func (w *Disks) mount(n *harness.Node) (hidden sim.LogDir) {
	dir := w.unmounted[n]
	names := n.MountPoint.Names("")
	if len(names) > 0 && !slices.Contains(names, dirstate.InitializedFile) {
		n.Violation(ruleMountPoint, "A node does not use the mount point of an unmounted disk.",
			"%s has %v", dir.Path, names)
	}
	n.Note("disk is mounted", dir.Path)
	_, isFormatted := dir.Disk.Contents("meta.properties")
	if len(names) > 0 && !isFormatted {
		// The node may have used this path, but never this disk, which is therefore a replacement.
		dir = initialized(n, dir)
	}
	hidden = sim.LogDir{Path: fmt.Sprint(dir.Path, "-under-", len(n.Disks())), Disk: n.MountPoint}
	delete(w.unmounted, n)
	n.MountPoint = nil
	replace(n, dir)
	return hidden
}

// replace replaces the log directory that has dir's path with dir.
func replace(n *harness.Node, dir sim.LogDir) {
	dirs := slices.Clone(n.LogDirs)
	dirs[slices.IndexFunc(dirs, func(d sim.LogDir) bool { return d.Path == dir.Path })] = dir
	setLogDirs(n, dirs)
}

func addDir(n *harness.Node, dir sim.LogDir) {
	setLogDirs(n, append(slices.Clone(n.LogDirs), dir))
}

// Start, in half of the runs, repeatedly reboots random nodes without a data disk until the faults
// end. Disks.supervise mounts the disks again.
func (w *Disks) Start() {
	r, draw := w.run, chance.New(w.run.Shape.Seed, "unmounted disks")
	if r.Shape.Workload != shape.Disks || draw.OneIn(2) ||
		!r.Shape.Allows(fault.DiskBitRot, fault.NodeKill) {
		return
	}
	var later func()
	later = func() {
		r.World.RunAt(r.World.Now().Plus(draw.Tail(unmountInterval)), func() {
			if r.Healed {
				return
			}
			for _, n := range r.Cluster.Brokers {
				if n.MountPoint == nil && len(n.LogDirs) <= logDirsMax && !draw.OneIn(3) &&
					!mayHoldLastCopy(n) {
					r.Sometimes(siteUnmounted, true)
					dir := oneOf(&draw, without(n.LogDirs, metadataPath))
					empty := n.AddDisk(dir.Path)
					if draw.OneIn(2) || !isInUse(n, dir) {
						empty = initialized(n, empty)
					}
					r.WithFaults(func() { w.unmount(n, dir, empty) }, fault.DiskBitRot)
					Restart(n, shape.Kill)
				}
			}
			later()
		})
	}
	later()
}

// mayHoldLastCopy reports whether a power loss may have left the only copy of committed records on
// a node. Its disks must then stay mounted, because flush.policy=background loses no records only
// if a member of the ISR or the ELR keeps its log.
func mayHoldLastCopy(n *harness.Node) bool {
	r := n.Run
	return r.Shape.Durability.BackgroundFlush && r.Cluster.Checker.CacheMayHoldLastCopy(n.Node)
}

// remount restarts a follower without its disk, so that the follower recreates an empty replica in
// the empty mount point, and then kills the leader. Once the follower's disk is mounted again, an
// unclean election must lose no records.
func (s *scenario) remount() {
	r, follower := s.run, s.node
	leader := oneOf(&s.draw, slices.DeleteFunc(slices.Clone(r.Cluster.Brokers),
		func(n *harness.Node) bool { return n == follower }))
	if r.AwaitQuorum(); r.World.Failure() != nil || !leader.QuorumCanSpare() ||
		!follower.StartsWithout(leader) {
		return
	}
	o := clients.AddTopicOwner(r, "remounter", harness.UncleanTopic)
	o.Do("the topic is created", func(t *task.Task) { o.Create(t, false, 1, leader, follower) })
	o.Await("the topic is known", func(*image.Partition) bool { return true })
	s.move(disksReplica{node: follower, topic: o.Topic.Name}, s.target)
	o.Do("a batch is committed", func(t *task.Task) { o.WriteBatch(t, o.NextBatch(), check.AcksAll) })
	if s.awaitPlacement(); r.World.Failure() != nil {
		return
	}
	r.AwaitReplicas()
	s.scripted = true
	if one := leader.Replica(o.Topic.Name, 0); one != nil && one.Leads() {
		s.loseLeader(o, leader, one.HighWatermark())
	}
	s.scripted = false
	r.AwaitReplicas()
	o.Close()
}

func (s *scenario) loseLeader(o *clients.TopicOwner, leader *harness.Node, end kafka.Offset) {
	n, w, recreated := s.node, s.run.World, false
	s.run.OnEvent(func(on *harness.Node, e harness.Event) {
		recreated = recreated || (on == n && e.Kind == "fetched again" && e.Subject == o.Topic.Name)
	})
	s.unmount(n, s.target, initialized(n, n.AddDisk(s.target.Path)))
	Restart(n, shape.Kill)
	w.RunWhile(w.Now().Plus(reactionTime), func() bool { return !recreated })
	leader.TakeDown()
	leaderless := func() bool {
		p := s.run.NewestImage().Partition(o.Topic.Partition(0))
		return p != nil && p.Leader == kafka.NoBroker && slices.Equal(p.ISR, []kafka.BrokerID{leader.ID})
	}
	w.RunWhile(w.Now().Plus(reactionTime), func() bool { return !leaderless() || !n.Serves() })
	w.RunFor(harness.SettleTime)
	hidden := s.mount(n)
	if s.killAndAwait(); leaderless() {
		s.run.Sometimes(siteRemounted, recreated)
		s.await("a complete replica on a disk that has returned can be elected", func() harness.Blocker {
			o.Do("an unclean election is requested", func(t *task.Task) {
				o.CallController(t, harness.UncleanElection(o.Topic.Name))
				t.Sleep(client.RetryPause)
			})
			if one := n.Replica(o.Topic.Name, 0); one == nil || !one.Leads() || one.HighWatermark() < end {
				return harness.Blockerf(ruleReturned, "%s does not serve the %d records of %s-0 in %s",
					n.Name(), end, o.Topic.Name, s.target.Path)
			}
			return harness.Blocker{}
		})
	}
	leader.ComeBack()
	addDir(n, hidden)
	s.killAndAwait()
}

// killAndAwait restarts the node without losing its page cache.
func (s *scenario) killAndAwait() {
	n, before := s.node, s.node.Incarnations()
	Restart(n, shape.Kill)
	n.AwaitServing(before)
}
