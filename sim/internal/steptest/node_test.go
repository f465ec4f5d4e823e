package steptest

import (
	"slices"
	"time"

	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/dev/testkit/enumerate"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/server"
)

// settings make background work and failover quick.
const settings = `
remote.storage.url=s3://bucket
remote.storage.state.backup.enable=false
remote.log.manager.task.interval.ms=100
log.initial.task.delay.ms=0
log.cleaner.backoff.ms=100
log.retention.check.interval.ms=100
log.segment.delete.delay.ms=10
transaction.state.log.num.partitions=1
metadata.log.max.record.bytes.between.snapshots=8000
min.insync.replicas=1
`

const clusterSettings = `
broker.session.timeout.ms=1500
broker.heartbeat.interval.ms=250
controller.quorum.election.timeout.ms=100
controller.quorum.election.backoff.max.ms=100
replica.fetch.backoff.ms=50
replica.lag.time.max.ms=2000
`

// node is a machine with an operator, who restarts it when it is down or has a failed directory.
type node struct {
	*server.Node
	// processes has one entry for each shard of the current process.
	processes []*enumerate.Process
	// keptDown counts the actions that need the node to stay down.
	keptDown int
	// faulted is set if an error or a crash was injected into the current process.
	faulted bool
	// isolated is set while the node is partitioned from its peers. Clients avoid it.
	isolated bool
}

// addNode adds a node. The first has two log directories, and two shards if it is alone.
func (w *world) addNode(id kafka.BrokerID, voters []kafka.BrokerID) *node {
	n := &node{}
	c := server.Config{
		ID: id, Cluster: voters, Shards: 2, Settings: config.Sources{File: settings},
		Journal: journal.Options{FileBytes: 256 << 10, CommitBytes: 32 << 10},
		Boots:   func(shard *env.World) { n.boot(&w.injector, shard) },
	}
	if voters != nil {
		c.Shards = 1
		c.Settings.File += clusterSettings
	}
	n.Node = suite.Must(w.cluster.Add(c))
	n.KeepDown()
	if id == 1 {
		n.LogDirs = []sim.LogDir{{Path: "/a", Disk: n.Disk()}, n.AddDisk("/b")}
	}
	return n
}

// boot makes steps of a shard's calls.
func (n *node) boot(injector *enumerate.Injector, shard *env.World) {
	if shard.Shards.Self() == 0 {
		n.processes = nil
		n.faulted = false
	}
	p := &enumerate.Process{Injector: injector, Name: n.Name(), Loop: shard.Loop}
	n.processes = append(n.processes, p)
	shard.Disk = p.Disk(shard.Disk)
	if shard.LogDirs != nil {
		shard.LogDirs[0].Disk = shard.Disk
		shard.LogDirs[1].Disk = p.Disk(shard.LogDirs[1].Disk)
	}
	shard.Objects = p.Objects(shard.Objects)
	shard.Log = func(level env.Level, message string, attrs ...any) {
		if level >= env.LevelWarn {
			injector.Case.Logf("%s logs: %s %v", n.Name(), message, attrs)
		}
	}
	onWorker := shard.OnWorker
	shard.OnWorker = func(t *task.Task, work func()) {
		p.Wait(t, "a worker thread")
		onWorker(t, work)
	}
	shard.Lower = func(name string, lowest, usual int) int {
		if name == "bytes of a streamed append" {
			return lowest
		}
		return usual
	}
}

func (n *node) serves() bool { return n.Shards() != nil }

func (n *node) hadIOError() bool {
	return slices.ContainsFunc(n.processes, func(p *enumerate.Process) bool { return p.HadIOError })
}

// operate does the operator's work, and requires a cause for each failure.
func (w *world) operate(n *node) {
	if n.serves() && len(n.Shards()[0].FailedLogDirs()) > 0 && !n.WasStopped(n.Incarnations()) {
		if !n.hadIOError() {
			w.c.Errorf("a directory of %s has failed without an I/O error", n.Name())
		}
		n.Stop()
	}
	if n.Up() || n.keptDown > 0 {
		return
	}
	_, clean := n.Disk().Contents(".kafka_cleanshutdown")
	if !n.faulted && !(clean && n.WasStopped(n.Incarnations())) {
		w.c.Errorf("%s has exited without a fault or a clean shutdown: %v", n.Name(), n.LastWord())
	}
	w.c.Logf("%v: %s starts; last error: %v", time.Duration(w.sim.Now()), n.Name(), n.LastWord())
	n.Start()
}

// crash ends a node's process at once, even during its turn.
func (w *world) crash(n *node, losesPower bool) {
	n.faulted = true
	n.keptDown++
	n.Doom(false)
	w.sim.RunAt(w.sim.Now(), func() {
		if losesPower {
			n.SwitchOff(true)
		}
		n.keptDown--
	})
}

// without shuts a node down, calls meanwhile, and waits until the node serves again.
func (a *actor) without(n *node, meanwhile func()) {
	a.await(n.serves)
	n.keptDown++
	n.Stop()
	a.await(func() bool { return !n.Up() })
	meanwhile()
	n.keptDown--
	a.await(n.serves)
}
