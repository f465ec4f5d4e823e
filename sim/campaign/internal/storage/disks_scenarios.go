package storage

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/fault"
)

// The coverage sites of the scenarios.
const (
	siteFails     = "disks: a disk fails at run time"
	siteFailsDown = "disks: a node starts with a failed disk"
	siteReturns   = "disks: a failed disk returns"
	siteReplaced  = "disks: a failed disk is replaced or removed"
	siteDrained   = "disks: a disk is drained and removed"
	siteFull      = "disks: one disk is full"
	siteUnmounted = "disks: a node boots with an empty mount point"
	siteRemounted = "disks: a disk returns with the last complete replica"
)

// DiskSites returns the coverage sites that a campaign of this workload must reach.
func DiskSites() []string {
	return []string{siteFails, siteFailsDown, siteReturns, siteReplaced, siteDrained, siteFull,
		siteUnmounted, siteRemounted, siteHangs, siteStalls}
}

// scenario is a scripted test of one disk in a healed cluster.
type scenario struct {
	*Disks
	owner *clients.TopicOwner
	// probe is the owner's partition, whose preferred leader is node.
	probe disksReplica
	node  *harness.Node
	// target is the log directory under test, which never holds the metadata log. others are the
	// node's remaining log directories.
	target sim.LogDir
	others []sim.LogDir
}

// AfterRestart implements harness.Workload.
func (w *Disks) AfterRestart() {
	if w.run.Shape.Workload == shape.Disks {
		w.awaitPlacement()
	}
}

// RunScripts fails, fills, drains, remounts, hangs and cordons directories of one node.
func (w *Disks) RunScripts() {
	r := w.run
	s := &scenario{Disks: w, owner: clients.AddTopicOwner(r, "disk-prober", "disk-probe"),
		probe: disksReplica{topic: "disk-probe"}}
	first := w.draw.Below(uint64(r.Shape.Nodes))
	nodes := slices.Concat(r.Cluster.Brokers[first:], r.Cluster.Brokers[:first])
	s.node, s.probe.node = nodes[0], nodes[0]
	s.owner.Do("the topic is created", func(t *task.Task) {
		s.owner.CallController(t, throttleRequest(nil))
		s.owner.Create(t, false, min(2, len(nodes)), nodes...)
	})
	s.settle()
	fail := func() { r.WithFaults(s.fail, brokenDiskFaults()...) }
	fill := func() { r.WithFaults(s.fill, fault.DiskFull) }
	for range 2 {
		if s.chooseTarget() {
			oneOf(&w.draw, []func(){fail, fail, s.drain, fill})()
			s.settle()
		}
	}
	if draw := chance.New(r.Shape.Seed, "remount"); len(nodes) > 1 && draw.OneIn(2) &&
		s.chooseTarget() {
		r.WithFaults(s.remount, fault.DiskBitRot, fault.NodeKill)
		s.settle()
	}
	if w.hangs.OneIn(2) && s.chooseTarget() {
		r.WithFaults(s.hang, fault.DiskStall)
	}
	if draw := chance.New(r.Shape.Seed, "cordon"); draw.OneIn(2) && s.chooseTarget() {
		s.settle()
		s.cordon()
	}
	s.owner.Close()
	r.AwaitReplicas()
}

// settle checks that the cluster is healthy.
func (s *scenario) settle() {
	s.awaitPlacement()
	s.run.AwaitReplicas()
	s.awaitDescription()
	s.write()
}

// chooseTarget sets target and others, and adds a disk if the node has only one log directory. It
// returns false if the run has already failed.
func (s *scenario) chooseTarget() bool {
	n := s.node
	if len(n.LogDirs) == 1 {
		s.restartWith(func() { setLogDirs(n, append(n.LogDirs, newDisk(n))) })
		s.settle()
	}
	if s.run.World.Failure() != nil {
		return false
	}
	s.target = oneOf(&s.draw, without(n.LogDirs, metadataPath))
	s.others = without(n.LogDirs, s.target.Path)
	return true
}

func without(dirs []sim.LogDir, path string) []sim.LogDir {
	return slices.DeleteFunc(slices.Clone(dirs), func(d sim.LogDir) bool { return d.Path == path })
}

// fail breaks the disk, and later repairs, replaces or removes it.
func (s *scenario) fail() {
	n := s.node
	s.move(s.probe, s.target)
	s.settle()
	// Restart first: a writeback error left over from the fault phase could otherwise fail a second
	// disk. Also raise the log directory failure timeout. A broker halts if it has not reported a
	// failed directory to the controller within that timeout, and the halt would hide a bug in which
	// the report is never sent.
	s.restartWith(func() { set(n, config.LogDirFailureTimeoutMs, "3600000") })
	s.settle()
	s.scripted = true
	defer func() { s.scripted = false }()
	breakDisk := func() {
		s.target.Disk.Break(s.draw.OneIn(2))
	}
	if !s.draw.OneIn(3) {
		s.run.Sometimes(siteFails, true)
		breakDisk()
		s.awaitIsolation()
	}
	if !s.target.Disk.Broken() || s.draw.OneIn(2) {
		s.run.Sometimes(siteFailsDown, true)
		s.restartWith(breakDisk)
		s.awaitIsolation()
	}
	needed := slices.ContainsFunc(replicasOf(n), func(r disksReplica) bool {
		return r.isOn(s.target) && (len(r.Replicas) == 1 || r.Leader == kafka.NoBroker)
	})
	if needed || s.draw.OneIn(3) {
		s.run.Sometimes(siteReturns, true)
		s.restartWith(s.target.Disk.Repair)
		return
	}
	s.run.Sometimes(siteReplaced, true)
	if s.draw.OneIn(2) {
		s.others = append(s.others, initialized(n, n.AddDisk(s.target.Path)))
	}
	s.restartWith(func() { setLogDirs(n, s.others) })
}

// awaitIsolation sends writes until exactly the broken disk is offline.
func (s *scenario) awaitIsolation() {
	s.await("a failed disk takes only its replicas offline, and they get other leaders",
		func() harness.Blocker {
			send(s.owner, 1)
			return notIsolated(s.node, s.target)
		})
	s.awaitDescription()
	if s.run.Shape.Nodes > 2 {
		s.write()
	}
}

// drain moves all replicas off the disk and removes it.
func (s *scenario) drain() {
	s.run.Sometimes(siteDrained, true)
	for _, r := range replicasOf(s.node) {
		if r.isOn(s.target) {
			s.move(r, oneOf(&s.draw, s.others))
		}
	}
	s.awaitPlacement()
	s.restartWith(func() { setLogDirs(s.node, s.others) })
}

// fill checks that a full disk does not block the replicas on other disks, even a replica that is
// being moved to the full disk.
func (s *scenario) fill() {
	s.run.Sometimes(siteFull, true)
	s.move(s.probe, oneOf(&s.draw, s.others))
	s.target.Disk.Squeeze(0)
	s.write()
	s.owner.Do("a move is requested", func(t *task.Task) {
		requestMove(t, s.owner.Actor, s.node, s.probe, s.target)
	})
	s.run.World.RunFor(harness.SettleTime)
	if !s.probe.isOn(s.target) {
		s.write()
	}
	s.target.Disk.Unsqueeze()
}

// move moves a replica and waits until it has arrived. Only a restart may cancel an accepted move.
func (s *scenario) move(r disksReplica, to sim.LogDir) {
	n, acceptedBy, last := s.node, 0, kafka.None
	s.await("a move completes and leaves one copy", func() harness.Blocker {
		if process := n.Incarnations(); process != acceptedBy {
			s.owner.Do("a move is requested", func(t *task.Task) {
				code, responded := requestMove(t, s.owner.Actor, n, r, to)
				if last = code; responded && code == kafka.None {
					acceptedBy = process
				}
			})
		}
		if copies := pathsOf(r.copies()); copies != to.Path {
			return harness.Blockerf(ruleMove, "%s has %s in [%s] after a move to %s with response %v",
				n.Name(), r.name(), copies, to.Path, last)
		}
		return harness.Blocker{}
	})
}

// restartWith stops the node in a random way, calls change, and restarts the node.
func (s *scenario) restartWith(change func()) {
	n := s.node
	if s.run.World.Failure() != nil {
		return
	}
	n.KeepDown()
	Restart(n, oneOf(&s.draw, []shape.Shutdown{shape.CleanShutdown, shape.Kill, shape.PowerLoss}))
	n.AwaitDown()
	change()
	s.run.World.RunAt(s.run.World.Now(), n.ComeBack)
	n.AwaitServing(0)
}

func (s *scenario) awaitDescription() {
	s.await("DescribeLogDirs matches the disks", func() harness.Blocker {
		var response kmsg.Response
		s.owner.Do("the directories are described", func(t *task.Task) {
			response = callNode(t, s.owner.Actor, s.node, &kmsg.DescribeLogDirsRequest{Version: 4})
		})
		return descriptionMismatch(s.node, response)
	})
}

// write retries until a batch is committed.
func (s *scenario) write() {
	s.await("a partition with enough healthy replicas accepts writes", func() harness.Blocker {
		if code := send(s.owner, check.AcksAll); code != kafka.None {
			return harness.Blockerf(ruleIsolation, "Produce to %s fails with %v", s.probe.name(), code)
		}
		return harness.Blocker{}
	})
}

// send produces one batch to an owner's topic.
func send(o *clients.TopicOwner, acks int16) kafka.ErrorCode {
	code := kafka.ErrNetworkException
	o.Do("a batch is sent", func(t *task.Task) {
		request := harness.ProduceOne(acks, o.Topic, 0, o.NextBatch())
		if reply, ok := harness.Request(t, o.Client.Leader(t, o.Topic.Partition(0)), request); ok {
			code = kafka.ErrorCode(harness.ProduceResult(reply, o.Topic, 0).ErrorCode)
		}
	})
	return code
}
