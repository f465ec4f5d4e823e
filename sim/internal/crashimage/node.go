package crashimage

import (
	"path"
	"slices"
	"strings"

	"odradek/broker"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/sim"
	"odradek/sim/disk"
)

// node is a machine of the run.
type node struct {
	*sim.Node
	checker *Checker
	*guarantees

	// These describe the current process. An image starts with the same settings and directories.
	config    broker.Config
	id        kafka.BrokerID
	inCluster bool
	clock     wallClock
	lower     func(name string, lowest, usual int) int
	logDirs   []sim.LogDir
	shards    []*broker.Shard
	phase     phase
	// task is the name of the task that is running or has last run in this turn.
	task string

	// tampered and powerLosses are the totals when the current process started.
	tampered, powerLosses int
	// lostDisk is set once the node has started without one of its disks, or with --lost-voters.
	lostDisk bool
	// recoverySteps is the number of points at which the last image's startup could be interrupted.
	recoverySteps uint64
}

func (n *node) boot(w *env.World, c broker.Config) *broker.Shard {
	if w.Shards.Self() == 0 {
		n.beginProcess(w, c)
	}
	ready := c.Ready
	c.Ready = func(listeners []config.Listener, report broker.Report) {
		n.phase = serving
		ready(listeners, report)
	}
	observe := w.Loop.Observe
	w.Loop.Observe = func(t *task.Task) {
		n.task = t.Name()
		observe(t)
	}
	n.AfterTurn(w.Shards.Self(), func() { n.task = "" })
	next, _ := w.Trace.(nextObserver)
	w.Trace = observer{Trace: w.Trace, node: n, next: next}
	shard := broker.Boot(w, c)
	if shard != nil {
		n.shards = append(n.shards, shard)
	}
	return shard
}

func (n *node) beginProcess(w *env.World, c broker.Config) {
	n.noteVote()
	losesDisk := n.disksChanged() || len(c.Lost) > 0
	n.lostDisk = n.lostDisk || losesDisk
	if losesDisk || n.tampering() != n.tampered {
		n.guarantees = newGuarantees()
	}
	n.endProcess(n.Disk().PowerLosses() > n.powerLosses)
	n.tampered = n.tampering()
	n.powerLosses = n.Disk().PowerLosses()
	if c.Static != n.config.Static {
		settings, _ := config.StaticLayers(c.Static).Node() // the broker halts after an error
		n.id = settings.NodeID
		n.inCluster = settings.Cluster != nil
	}
	n.config = c
	n.clock = w.Clock.(wallClock)
	n.lower = w.Lower
	n.logDirs = slices.Clone(n.LogDirs)
	n.shards = nil
	n.phase = min(n.phase, restarting)
	for _, d := range n.Disks() {
		d.OnStep = func(step disk.Step) { n.checker.step(n, d, step) }
	}
}

// isAlive reports whether the node runs, and its actions still have effects.
func (n *node) isAlive() bool { return n.Up() && !n.Doomed() }

// tampering counts the changes to the node's files that the broker did not make. Each one voids the
// node's promises.
func (n *node) tampering() (count int) {
	for _, d := range n.Disks() {
		count += d.Harm().Edits + d.Harm().Flips
	}
	return count
}

// hadDiskErrors reports whether any disk has returned an I/O error.
func (n *node) hadDiskErrors() bool {
	return slices.ContainsFunc(n.Disks(), func(d *disk.Disk) bool { return d.Harm().Errors > 0 })
}

// disksChanged reports whether the next process lacks a disk of the last one, or gets a used one.
func (n *node) disksChanged() bool {
	for _, dir := range n.LogDirs {
		isAdded := dir.Disk != n.Disk() && !slices.Contains(n.logDirs, dir)
		if isAdded && dir.Disk.Names("") != nil {
			return true
		}
	}
	return slices.ContainsFunc(n.logDirs,
		func(dir sim.LogDir) bool { return !slices.Contains(n.LogDirs, dir) })
}

// hasFailedDir reports whether a log directory is offline.
func (n *node) hasFailedDir() bool {
	return slices.ContainsFunc(n.shards,
		func(s *broker.Shard) bool { return s.FailedLogDirs() != nil })
}

func (n *node) situation(d *disk.Disk, step disk.Step) situation {
	s := situation{verb: step.Verb, moment: step.Moment, file: step.File, phase: n.phase,
		full: d.Full()}
	if d.FileKind == nil {
		s.file = path.Ext(step.Name)
	}
	s.task, _, _ = strings.Cut(n.task, " ")
	return s
}

// noteVote records the election state that other nodes may have seen.
func (n *node) noteVote() {
	if len(n.shards) == 0 {
		return
	}
	if q := n.shards[0].Quorum(); q != nil && q.Cluster.Roles.Controller {
		n.vote = vote{State: q.AnnouncedState(), loss: q.Loss}
	}
}

// noteHighWatermarks adds what leaders have acknowledged, whatever their logs report as flushed.
func (n *node) noteHighWatermarks() {
	for _, shard := range n.shards {
		for _, r := range shard.Replicas() {
			if p := n.byLog[r.Log]; p != nil && r.Leads() {
				p.end = max(p.end, min(r.HighWatermark(), r.Log.LogEndOffset()))
			}
		}
	}
}
