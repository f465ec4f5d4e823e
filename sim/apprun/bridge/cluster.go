package bridge

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"odradek/core/env"
	"odradek/sim"
	"odradek/sim/cluster"
	"odradek/sim/disk"
	"odradek/sim/fault"
	"odradek/sim/invariants"
)

const (
	// tick is not a round number, so that the clients' timers do not fire at the same instant. In a
	// bubble, every client goroutine is therefore blocked when the driver wakes.
	tick = 1_000_003 * time.Nanosecond
	// idleTick replaces tick once no frame has crossed the bridge for that long. Waking the driver
	// would otherwise take half of the CPU time.
	idleTick = 7 * tick
	// stepMax limits the simulated time of one tick. A simulator that was starved or suspended
	// therefore slows down, and does not expire every session at once.
	stepMax = 100 * time.Millisecond
	// diskBytes is the capacity of each broker's disk, which is held in memory.
	diskBytes = 1 << 30
	// NodesMax is the size of the largest cluster.
	NodesMax = 9
)

// Errors of Cluster.Await.
var (
	ErrTimeout = errors.New("timed out")
	ErrClosed  = errors.New("the simulated cluster has stopped")
)

// Config describes a cluster.
type Config struct {
	Seed  uint64
	Nodes int
	// Settings are broker settings, as NAME=VALUE.
	Settings []string
	// Listeners adds client listeners. Each entry has the address that each broker advertises. A
	// client that bootstraps from a listener stays on it, so a listener can identify a process.
	Listeners [][]string
	// Record keeps the data for a timeline.
	Record bool
}

// Cluster is a running simulation.
type Cluster struct {
	*cluster.Cluster
	// Warnings describe the settings that have no effect.
	Warnings []string

	mu     sync.Mutex
	tester *sim.Node
	// processes has the latest process of each client machine.
	processes []*Process
	// dials are the links that the next tick admits.
	dials, links []*link
	observers    []Observer
	waiters      []*waiter
	recorder     recorder
	// lostTime is how far simulated time has fallen behind real time.
	lostTime time.Duration
	// activeAt is when a frame last crossed the bridge.
	activeAt time.Duration
	closing  bool
	// stopped is closed when the driver returns.
	stopped chan struct{}
}

// Start boots the brokers, and returns when they are ready. That takes no virtual time. The caller
// must call Close.
func Start(config Config) (*Cluster, error) {
	if config.Nodes < 1 || config.Nodes > NodesMax {
		return nil, fmt.Errorf("a simulated cluster has 1 to %d nodes, not %d", NodesMax, config.Nodes)
	}
	disks := disk.DefaultConfig()
	disks.Total = diskBytes
	powerLoss := fault.Set(0).With(fault.DiskLostPages, fault.DiskTornPages, fault.DiskLostEntries,
		fault.DiskTornThrough)
	c := &Cluster{stopped: make(chan struct{})}
	world := sim.New(sim.Config{Seed: config.Seed, Nodes: config.Nodes, Faults: powerLoss,
		Disk: disks, Record: config.Record, LongRunning: true})
	c.Cluster = cluster.New(world, invariants.Config{Unscripted: true})
	c.recorder.recording = c.World.Trace().Recording
	if err := c.startBrokers(config); err != nil {
		c.World.Close()
		return nil, err
	}
	c.watchDisks()
	c.tester = c.World.AddClient(Tester, func(*env.World) {})
	c.tester.Start()
	c.createOffsetsTopic()
	go c.drive()
	return c, nil
}

// Do takes the lock and calls fn.
func (c *Cluster) Do(fn func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	fn()
}

// Now returns the simulated time since the brokers first booted.
func (c *Cluster) Now() time.Duration { return time.Duration(c.World.Now()) }

// drive advances the world until Close, or until it fails.
func (c *Cluster) drive() {
	defer close(c.stopped)
	last := time.Now()
	pause := tick
	for running := true; running; {
		time.Sleep(pause)
		now := time.Now()
		c.Do(func() {
			c.step(min(now.Sub(last), stepMax))
			c.noteDelay(now.Sub(last) - stepMax)
			running = c.Err() == nil
			pause = tick
			if c.Now()-c.activeAt > idleTick {
				pause = idleTick
			}
		})
		last = now
	}
	c.Do(func() { c.disconnect(func(*link) bool { return true }) })
}

// noteDelay tells the user once that the driver lacks CPU time.
func (c *Cluster) noteDelay(d time.Duration) {
	const noticeable = 5 * time.Second
	before := c.lostTime
	c.lostTime += max(d, 0)
	if before < noticeable && c.lostTime >= noticeable {
		c.Emit(Event{Kind: Notice, Who: Tester,
			Text: "the simulation is slower than real time; run fewer seeds or programs at once"})
	}
}

// step is one tick.
func (c *Cluster) step(d time.Duration) {
	defer func() {
		if cause := recover(); cause != nil {
			c.World.FailWith(&sim.Failure{Who: "world", Rule: "no-panic", Reason: fmt.Sprint(cause),
				Detail: string(debug.Stack())})
		}
	}()
	c.admitDials()
	for _, l := range c.links {
		l.forwardRequests()
	}
	if !c.World.RunFor(d) {
		return
	}
	for _, o := range c.observers {
		if o.Tick != nil {
			o.Tick()
		}
	}
	for _, l := range c.links {
		l.forwardResponses()
	}
	c.links = slices.DeleteFunc(c.links, (*link).finished)
	c.waiters = slices.DeleteFunc(c.waiters, c.wake)
	c.limitRecording()
}

// Err returns nil while the cluster runs. Afterwards it returns ErrClosed, or a *sim.Failure if a
// broker has violated an invariant.
func (c *Cluster) Err() error {
	if failure := c.World.Failure(); failure != nil {
		return failure
	}
	if c.closing {
		return ErrClosed
	}
	return nil
}

// waiter is a call of Await.
type waiter struct {
	ctx            context.Context
	done           func() bool
	since, timeout time.Duration
	result         chan error
}

// Await takes the lock, and waits until done, which is called after each tick, returns true. It
// fails with ErrTimeout unless timeout is 0, with the context's cause, or with the result of Err.
func (c *Cluster) Await(ctx context.Context, timeout time.Duration, done func() bool) (err error) {
	w := &waiter{ctx: ctx, done: done, timeout: timeout, result: make(chan error, 1)}
	c.Do(func() {
		w.since = c.Now()
		c.waiters = append(c.waiters, w)
	})
	select {
	case err = <-w.result:
	case <-c.stopped:
		c.Do(func() { err = c.Err() })
	}
	return err
}

// Wait is like Await, but the timeout is not an error. done may be nil.
func (c *Cluster) Wait(ctx context.Context, timeout time.Duration, done func() bool) error {
	err := c.Await(ctx, timeout, func() bool { return done != nil && done() })
	if errors.Is(err, ErrTimeout) {
		return nil
	}
	return err
}

// wake ends a wait if it is over, and reports whether it did.
func (c *Cluster) wake(w *waiter) bool {
	switch {
	case w.ctx.Err() != nil:
		w.result <- context.Cause(w.ctx)
	case w.done():
		w.result <- nil
	case w.timeout > 0 && c.Now()-w.since >= w.timeout:
		w.result <- ErrTimeout
	default:
		return false
	}
	return true
}

// Close takes the lock, and ends the run. The report's Failure, if any, is a bug in Odradek.
func (c *Cluster) Close() (report *sim.Report) {
	c.Do(func() { c.closing = true })
	<-c.stopped
	c.Do(func() {
		report = c.Cluster.Close()
		c.recorder.finish(report)
		for _, p := range c.processes {
			p.release()
		}
	})
	return report
}
