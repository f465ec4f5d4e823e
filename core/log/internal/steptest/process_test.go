package steptest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/dev/testkit/enumerate"
	"odradek/dev/testkit/suite"
)

const (
	topic  = "orders"
	logDir = topic + "-0"
	wall   = kafka.Timestamp(1_700_000_000_000)
)

func partition() kafka.TopicPartition { return kafka.TopicPartition{Topic: kafka.TopicID{7}} }

// state is what outlives a process.
type state struct {
	disks [2]*disktest.Disk
	model *model
}

// process is one run of a broker that has two log directories and at most one log.
type process struct {
	state
	world  *world
	loop   *task.Loop
	mounts [2]*enumerate.Process
	// homes has nil for a disk that has never been used.
	homes  [2]*log.Home
	log    *log.Log
	booted bool
	// running counts the actions in progress, and busy has their roles.
	running int
	busy    role
	// left is set once the process has ended. Its tasks may change the old model until the turn ends.
	left *state
}

func (w *world) newProcess(s state) *process {
	p := &process{state: s, world: w, loop: task.NewLoop(0)}
	for i, name := range []string{"disk 0", "disk 1"} {
		p.mounts[i] = &enumerate.Process{Injector: &w.injector, Name: name, Loop: p.loop}
	}
	w.c.Cleanup(func() {
		p.end(s)
		p.loop.Close()
	})
	return p
}

func (p *process) Now() kafka.Instant    { return p.loop.Now() }
func (p *process) Wall() kafka.Timestamp { return wall }

type random struct{ rand.PCG }

func (*random) Fork(string) env.Random { return new(random) }

func (p *process) config() log.Config {
	c := log.DefaultConfig()
	c.FlushPolicy = p.world.policy
	c.SegmentBytes = 900
	c.IndexIntervalBytes = 300
	c.FileDeleteDelayMs = 5
	c.RetentionMs = 1 // only the high watermark limits retention
	c.DirtyRatioMin = 0
	c.Compact = true
	c.Tiered = true
	c.Replicated = true
	return c
}

// mount recovers a log directory and opens its journal.
func (p *process) mount(t *task.Task, i int) error {
	disk := p.mounts[i].Disk(p.disks[i])
	recovered, err := log.Recover(t, disk, p.world.filesMax)
	if err != nil {
		return err
	}
	if p.world.relapses {
		p.world.relapses = false
		p.end(p.afterPowerLoss(loseUnsynced))
	}
	recovered.CatchUp(wall, p.config().ProducerExpirationMs)
	options := journal.Options{FileBytes: 12 * env.BlockSize, CommitBytes: 2 * env.BlockSize}
	if options.Run, err = recovered.Begin(t, disk, 99, 1); err != nil {
		return err
	}
	j, err := journal.Open(t, disk, p.loop, 0, options)
	if err != nil {
		return err
	}
	j.OnFailure(func(error) {
		if p.log != nil && p.log.Failed() != nil {
			p.log.Abandon()
		}
	})
	note := journal.Note{Run: options.Run, Shards: 1, Serves: true}
	if err := journal.Need(t, disk, note); err != nil {
		return err
	}
	p.homes[i] = log.NewHome(&env.World{
		Disk: disk, Loop: p.loop, Clock: p, Random: new(random), Lower: p.lower, OnWorker: p.onWorker,
	}, j)
	p.homes[i].Recovered = recovered
	p.homes[i].LimitFiles(p.world.filesMax)
	for _, dir := range recovered.Leftovers {
		if err := log.RemoveLeftover(t, disk, dir); err != nil {
			return err
		}
	}
	return nil
}

func (p *process) lower(name string, lowest, usual int) int {
	if p.world.bypasses && name == "bytes that bypass the journal" {
		return lowest
	}
	return usual
}

func (p *process) onWorker(t *task.Task, work func()) {
	p.mounts[0].Wait(t, "a worker thread")
	work()
}

// boot recovers the log. Of the two copies that a move can leave it keeps the source.
func (p *process) boot(t *task.Task) error {
	m := p.model
	for _, i := range []int{m.home, 1 - m.home} {
		if i != m.home && len(suite.Must(p.disks[i].List(""))) == 0 {
			continue
		}
		if err := p.mount(t, i); err != nil {
			return err
		}
		found, ok := p.homes[i].Recovered.Find(partition())
		if !ok {
			continue
		}
		l, err := log.Open(t, p.homes[i], found, p.config())
		switch {
		case err != nil:
			return err
		case i != m.home && !m.moving:
			return fmt.Errorf("the log has returned to disk %d", i)
		case p.log != nil:
			if err := l.Remove(t); err != nil {
				return err
			}
		default:
			m.home = i
			p.use(l)
		}
	}
	m.moving = false
	if p.log != nil && p.log.Failed() != nil {
		return p.log.Failed()
	}
	err := m.adopt(p.log)
	m.syncedEnd = m.end
	p.booted = err == nil
	return err
}

// use makes the model follow the acknowledgements of a log.
func (p *process) use(l *log.Log) {
	p.log = l
	l.OnFlushed(func() {
		if m := p.model; l.Failed() == nil && m.pending == nil {
			m.flushedStart = max(m.flushedStart, l.FlushedStartOffset())
			m.flushedEnd = max(m.flushedEnd, l.FlushedEndOffset())
		}
	})
}

// failure returns the errors that have taken log directories offline.
func (p *process) failure() (err error) {
	for _, home := range p.homes {
		if home != nil {
			err = errors.Join(err, home.Journal.Failed())
		}
	}
	return err
}

func (p *process) hadIOError() bool { return p.mounts[0].HadIOError || p.mounts[1].HadIOError }

// end stops the process at once.
func (p *process) end(left state) {
	if p.left == nil {
		p.left = &left
	}
	for _, m := range p.mounts {
		m.Ended = true
	}
}

func (p *process) afterKill() state { return state{p.disks, p.model.clone()} }

func (p *process) afterPowerLoss(choose disktest.Choose) state {
	s := p.afterKill()
	for i, disk := range s.disks {
		s.disks[i] = disk.PowerLoss(choose)
	}
	if p.world.policy == log.Background {
		s.model.flushedEnd = min(s.model.flushedEnd, s.model.syncedEnd)
	}
	return s
}

func loseUnsynced(int) int { return 0 }

// runFor runs the process for some time, until it ends, or until done returns true. A turn without
// any other step is a step too, and so is the middle of a durable write.
func (p *process) runFor(d time.Duration, done func() bool) {
	const turnsMax = 100_000
	deadline := p.loop.Now().Plus(d)
	for turns := 0; p.left == nil && !done(); turns++ {
		next := p.loop.NextDeadline()
		if next > deadline {
			p.loop.Advance(deadline)
			return
		}
		if turns == turnsMax {
			p.world.c.Fatalf("the tasks never rest: %q", p.loop.Stories())
		}
		before := p.world.injector.Steps
		p.loop.Turn(next)
		if p.world.faults && p.world.injector.Last.Is(enumerate.Through) {
			p.mounts[0].Wait(nil, "the write that is in flight")
		} else if p.world.injector.Steps == before && p.running == 1 {
			p.mounts[0].Wait(nil, "the next turn")
		}
	}
}

func (p *process) idle(d time.Duration) { p.runFor(d, func() bool { return false }) }

func (p *process) await(done func() bool) {
	p.runFor(time.Minute, done)
	if p.left == nil && !done() {
		p.world.c.Fatalf("the work does not end: %q", p.loop.Stories())
	}
}

// do runs a task to its end.
func (p *process) do(body func(*task.Task) error) (err error) {
	handle := p.loop.Spawn("test", func(t *task.Task) { err = body(t) })
	p.await(func() bool { return !handle.Alive() })
	return err
}
