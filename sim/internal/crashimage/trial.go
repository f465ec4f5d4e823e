package crashimage

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"odradek/broker"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/sim"
	"odradek/sim/disk"
	"odradek/sim/simobjects"
)

// trialTimeout limits a startup or a verification, in the simulated time of the private world.
const trialTimeout = 5 * time.Second

// trial is the recovery of one image in a private world, which has no other node.
type trial struct {
	node    *node
	crash   crash
	world   *sim.World
	machine *sim.Node
	// process is the latest process, and interrupted the one before it, or nil.
	process, interrupted *process
	work                 int64
}

// process is what one startup on an image has found.
type process struct {
	shards []*broker.Shard
	logs   map[kafka.TopicPartition]*recovered
	// snapshot is the first image that the process has loaded, and metadata the last.
	snapshot, metadata *image.Image
	// report is set once the broker is ready.
	report *broker.Report
	// steps counts the durable operations.
	steps uint64
}

// recovered is a log, and its state before the new process could change it.
type recovered struct {
	log                    *log.Log
	shard                  int
	online                 bool
	start, localStart, end kafka.Offset
	producers              []log.ProducerSnapshot
}

// newTrial copies the node's disks. The caller must close the trial's world before the run
// continues.
func newTrial(n *node, c crash) *trial {
	t := &trial{node: n, crash: c, work: logWork * int64(len(n.logs))}
	// The disks have almost no latency, so that the trial ends before retention or compaction runs.
	t.world = sim.New(sim.Config{Seed: c.seed, TurnCost: time.Microsecond,
		Disk: disk.Config{Sync: 2, Through: 2, Read: 2}})
	t.world.Plan().Force(c.effects)
	t.machine = t.world.AddNode(n.Name(), c.shards, t.boot)
	t.machine.KeepDown()
	t.borrow(t.machine.Disk(), n.Disk())
	for _, dir := range n.logDirs {
		copied := sim.LogDir{Path: dir.Path, Disk: t.machine.Disk()}
		if dir.Disk != n.Disk() {
			copied = t.machine.AddDisk(dir.Path)
			t.borrow(copied.Disk, dir.Disk)
		}
		t.machine.LogDirs = append(t.machine.LogDirs, copied)
	}
	if n.Bucket != nil { // recovery must not depend on the store
		t.machine.Bucket = simobjects.New()
		t.machine.Bucket.Begin(simobjects.Outage{Reads: true, Writes: true, Err: env.ErrUnavailable})
	}
	return t
}

func (t *trial) borrow(d, source *disk.Disk) {
	t.work += pageWork * int64(d.Borrow(source))
	d.OnStep = func(step disk.Step) {
		if step.Moment != disk.Amid {
			return
		}
		t.process.steps++
		due := t.process.steps == t.crash.interruptAt || t.crash.aim == (syncOf{source, step.Name})
		if due && t.interrupted == nil {
			t.interrupt(momentOf(d, step))
		}
	}
}

// run crashes the disks, starts the broker and returns the first violation.
func (t *trial) run() error {
	t.crashDisks(t.crash.power)
	if t.crash.lacksLog {
		t.removeLog()
	}
	t.awaitStartup()
	if t.crash.interrupts() && t.interrupted == nil && t.machine.Up() && t.world.Failure() == nil {
		t.interrupt("after startup")
		t.awaitStartup()
	}
	if f := t.world.Failure(); f != nil {
		return errors.New(f.Came)
	}
	t.node.recoverySteps = t.process.steps
	return t.verify()
}

// interrupt cuts the power, and schedules the next process.
func (t *trial) interrupt(moment string) {
	t.crash.interrupted = moment
	t.machine.Kill()
	t.crashDisks(true)
	t.interrupted = t.process
	t.process = nil
	t.world.RunAt(t.world.Now(), t.machine.Start)
}

func (t *trial) crashDisks(power bool) {
	for _, d := range t.machine.Disks() {
		switch {
		case !power:
			d.Kill()
		case t.crash.losesAll:
			d.LoseUnsynced()
		default:
			d.PowerLoss()
		}
	}
}

func (t *trial) awaitStartup() {
	t.world.RunWhile(t.world.Now().Plus(trialTimeout), func() bool {
		return t.process == nil || (t.machine.Up() && t.process.report == nil)
	})
}

func (t *trial) boot(w *env.World) {
	if w.Shards.Self() == 0 {
		t.process = &process{logs: map[kafka.TopicPartition]*recovered{}}
	}
	p := t.process
	t.work += shardWork
	w.Verifies = false
	w.Credentials = noCredentials{}
	w.Lower = t.node.lower
	w.OnWorker = func(_ *task.Task, work func()) { work() }
	w.Clock = stoppedWall{wallClock: t.node.clock, loop: w.Loop}
	w.Trace = recoveryObserver{Trace: w.Trace, trial: t, shard: w.Shards.Self()}
	c := t.node.config
	c.Notify = func(notice error) { w.Trace.Event("tells", notice.Error(), 0, 0) }
	c.Ready = func(_ []config.Listener, report broker.Report) { p.report = &report }
	p.shards = append(p.shards, broker.Boot(w, c))
}

// onShard runs fn as a task of the recovered broker, and reports whether it has returned.
func (t *trial) onShard(shard int, fn func(*task.Task)) (done bool) {
	t.machine.Spawn(shard, "verify the crash image", func(on *task.Task, _ *env.World) {
		fn(on)
		done = true
	})
	t.world.RunWhile(t.world.Now().Plus(trialTimeout), func() bool { return !done && t.machine.Up() })
	return done
}

// whyStuck explains why the broker makes no progress.
func (t *trial) whyStuck() error {
	switch {
	case t.world.Failure() != nil:
		return errors.New(t.world.Failure().Came)
	case !t.machine.Up():
		wasHit := t.node.lostDisk || t.node.tampered > 0 || t.crash.missing != ""
		if t.excuses(imageHalts, wasHit) {
			return nil
		}
		return fmt.Errorf("the node halts: %w", t.machine.LastWord())
	}
	return fmt.Errorf("the node hangs:\n%s", strings.Join(t.machine.Stories(), "\n"))
}

// noCredentials is the env.Credentials of a node that has no peer to present them to.
type noCredentials struct{}

// Begin implements env.Credentials.
func (noCredentials) Begin(*task.Task, string, env.Address, kafka.Instant) (env.Authentication,
	error) {
	return env.Authentication{}, nil
}

// wallClock is the wall clock of a simulated node.
type wallClock interface {
	Wall() kafka.Timestamp
	CheckedWall() kafka.Timestamp
}

// stoppedWall is an env.Clock with the wall time of the run, which is paused during a trial.
type stoppedWall struct {
	wallClock
	loop *task.Loop
}

// Now implements env.Clock.
func (c stoppedWall) Now() kafka.Instant { return c.loop.Now() }

// recoveryObserver fills in the trial's process. It implements the broker's shard.Observer.
type recoveryObserver struct {
	env.Trace
	trial *trial
	shard int
}

// LogHosted records the state of a recovered log.
func (o recoveryObserver) LogHosted(id kafka.TopicPartition, l *log.Log) {
	o.trial.process.logs[id] = &recovered{log: l, shard: o.shard, online: l.Failed() == nil,
		start: l.LogStartOffset(), localStart: l.LocalStartOffset(), end: l.LogEndOffset(),
		producers: l.Producers()}
}

// MetadataLoaded records an image.
func (o recoveryObserver) MetadataLoaded(img *image.Image) {
	p := o.trial.process
	if p.snapshot == nil {
		p.snapshot = img
	}
	p.metadata = img
}

// CommittedMetadata returns the newest metadata that the running node knows.
func (o recoveryObserver) CommittedMetadata() *image.Image { return o.trial.node.metadata }
