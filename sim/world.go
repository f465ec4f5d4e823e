package sim

import (
	"time"

	"odradek/core/kafka"
	"odradek/sim/chance"
	"odradek/sim/disk"
	"odradek/sim/fault"
	"odradek/sim/internal/directed"
	"odradek/sim/internal/schedule"
	"odradek/sim/network"
	"odradek/sim/trace"
)

// Config configures a run. The zero value is a world without faults.
type Config struct {
	Seed uint64
	// Faults are the kinds that may happen.
	Faults fault.Set
	// Swarm disables about half of Faults, chosen by the seed.
	Swarm bool
	// Intensity multiplies fault probabilities. Zero means 1; for no faults, leave Faults empty.
	Intensity uint32
	// Replay, if not nil, is replayed instead of making random decisions.
	Replay []fault.Decision
	// ReplayByTime applies each decision in Replay at its recorded time instead of at its exact
	// position in the run.
	ReplayByTime bool
	// Branches make the run diverge from the seed's own. They must be sorted by time.
	Branches []Branch
	// Network and Disk take their defaults if zero.
	Network network.Config
	Disk    disk.Config
	// TurnCost is the simulated duration of one turn of a shard's event loop. If zero, the seed
	// chooses it.
	TurnCost time.Duration
	// Nodes is the number of brokers in a campaign's cluster. Zero means 1. The world itself ignores
	// it.
	Nodes int
	// Workload selects a campaign's clients; see campaign.Workloads. The world itself ignores it.
	Workload string
	// Scenario names a campaign's scripted scenario; see campaign.Scenarios. If it is empty, the seed
	// chooses one or none. The world itself ignores it.
	Scenario string
	// Settings are broker settings, as NAME=VALUE, that replace those of a campaign's seed; see
	// campaign.CheckSettings. The world itself ignores them.
	Settings []string
	// Rules, if not empty, are the only checker rules that fail the run. Use it to test whether one
	// rule detects a bug when other rules would otherwise report the bug first. Panics and a failure
	// to recover after faults always fail the run.
	Rules []string
	// Record adds a Recording to the report. It changes nothing else.
	Record bool
	// Log adds the log of every node to the report's Story. It changes nothing else.
	Log bool
	// LongRunning keeps the world's memory from growing with time. The world then periodically drops
	// its past fault decisions and disturbances, so Report.Decisions cannot be replayed, and trims its
	// disks; see disk.Disk.Trim. This changes the run of a seed. It does not bound Record.
	LongRunning bool
	// WatchFrom and WatchTo bound the events that are logged in full.
	WatchFrom, WatchTo uint64
}

// World is one simulation run: its nodes, network, clock and fault plan.
type World struct {
	config    Config
	scheduler *schedule.Scheduler
	plan      *fault.Plan
	network   *network.Network
	noise     chance.Stream
	nodes     []*Node
	nemesis   *nemesis
	// pendingCrashes holds the planned crashes. It is not part of nemesis, because a startup can
	// schedule a crash before Unleash creates the nemesis.
	pendingCrashes []*pendingCrash
	// outages end the outages of the object store that faults have started.
	outages []func()
	// awaited is the second event that is waiting for its transition, or nil.
	awaited  *injection
	reached  []disk.Reached
	sites    sites
	failure  *Failure
	turnCost time.Duration
	epoch    kafka.Timestamp
	calm     bool
	closed   bool
}

// epochStart is the earliest wall-clock start of a run: 2026-01-01.
const epochStart kafka.Timestamp = 1_767_225_600_000

// New creates a world without nodes.
func New(c Config) *World {
	if c.Network == (network.Config{}) {
		c.Network = network.DefaultConfig()
	}
	if c.Disk == (disk.Config{}) {
		c.Disk = disk.DefaultConfig()
	}
	s := schedule.New(c.Seed)
	w := &World{
		config:    c,
		scheduler: s,
		plan: fault.New(fault.Config{
			Seed: c.Seed, Allowed: c.Faults, Swarm: c.Swarm, Intensity: c.Intensity,
			Replay: c.Replay, ByTime: c.ReplayByTime, Clock: s.Now,
		}),
		noise: chance.New(c.Seed, "world"),
	}
	speeds := w.noise.Fork("speeds")
	w.config.Network.Latency <<= speeds.Below(4)
	w.config.Disk.Sync <<= speeds.Below(5)
	w.config.Disk.Through <<= speeds.Below(5)
	w.turnCost = c.TurnCost
	if w.turnCost == 0 {
		w.turnCost = time.Duration(1000 + speeds.Below(30_000))
	}
	w.epoch = epochStart + kafka.Timestamp(speeds.Below(uint64(24*time.Hour/time.Millisecond)))
	w.network = network.New(w.scheduler, w.plan, w.config.Network, w.noise.Fork("network"))
	if c.Record {
		w.scheduler.Trace.Recording = trace.NewRecording()
	}
	w.scheduler.Trace.Watch(c.WatchFrom, c.WatchTo)
	for _, b := range c.Branches {
		w.RunAt(b.At, func() { w.branch(b) })
	}
	if c.LongRunning {
		w.network.Trim()
		w.later(trimInterval, schedule.Fault, w.trim)
	}
	return w
}

// trimInterval is how often a long-running world drops its history.
const trimInterval = 10 * time.Second

func (w *World) trim() {
	w.plan.DropMade()
	w.network.Trim()
	w.Trace().Disturbances.DropEnded()
	for _, n := range w.nodes {
		n.eachDisk((*disk.Disk).Trim)
	}
	w.later(trimInterval, schedule.Fault, w.trim)
}

// Plan returns the run's fault plan, from which clients also draw their operations.
func (w *World) Plan() *fault.Plan { return w.plan }

// Trace returns the run's trace.
func (w *World) Trace() *trace.Trace { return w.scheduler.Trace }

// Now returns the simulated time since the run began.
func (w *World) Now() kafka.Instant { return w.scheduler.Now() }

// Nodes returns the nodes in the order they were added.
func (w *World) Nodes() []*Node { return w.nodes }

// Failure returns the run's failure, or nil.
func (w *World) Failure() *Failure { return w.failure }

// RunFor runs the world for d. It returns false if the run has failed.
func (w *World) RunFor(d time.Duration) bool { return w.RunUntil(w.Now().Plus(d)) }

// RunUntil runs the world until the given instant. It returns false if the run has failed.
func (w *World) RunUntil(until kafka.Instant) bool {
	w.RunWhile(until, func() bool { return true })
	if w.failure == nil {
		w.scheduler.Advance(until)
	}
	return w.failure == nil
}

// RunWhile runs the world while cond, called before each event, returns true, but not beyond until.
// It reports whether cond stopped it.
func (w *World) RunWhile(until kafka.Instant, cond func() bool) (stopped bool) {
	for w.failure == nil {
		if !cond() {
			return true
		}
		if w.scheduler.Next() > until {
			return false
		}
		w.steps(until, cond)
	}
	return false
}

// steps runs events until a panic, a failure, the deadline or a false cond.
func (w *World) steps(until kafka.Instant, cond func() bool) {
	defer func() {
		if r := recover(); r != nil {
			w.caught(r)
		}
	}()
	for w.scheduler.Next() <= until && w.failure == nil && cond() {
		w.scheduler.Step()
	}
}

// alarm adds a world event, such as a fault, to the run's event log.
func (w *World) alarm(who, kind, subject string, a, b int64) {
	w.scheduler.Trace.Alarm(trace.Note{
		At: w.Now(), Who: who, Kind: kind, Subject: subject, A: a, B: b,
	})
}

// RunAt schedules fn as a world event, so a panic in it fails the run. Checkers and scripts use it.
func (w *World) RunAt(at kafka.Instant, fn func()) {
	w.scheduler.At(at, schedule.Fault, action(fn), nil, 0, 0)
}

// later schedules fn as a world event after d.
func (w *World) later(d time.Duration, kind schedule.Kind, fn func()) {
	w.scheduler.After(d, kind, action(fn), nil, 0, 0)
}

// action adapts a function to an event's actor. Use it only for infrequent events.
type action func()

// Act calls the function.
func (a action) Act(*schedule.Event) { a() }

// directed returns the ledger of the faults that do not come from the plan. It may be nil.
func (w *World) directed() *directed.Ledger { return w.scheduler.Trace.Directed }
