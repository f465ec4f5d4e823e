package sim

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/node/logging"
	"odradek/sim/chance"
	"odradek/sim/disk"
	"odradek/sim/fault"
	"odradek/sim/internal/disturbance"
	"odradek/sim/internal/schedule"
	"odradek/sim/network"
	"odradek/sim/simobjects"
)

// Boot starts a program on one shard. It is called once per shard and process, outside any task, so
// it must spawn tasks for blocking work.
type Boot func(w *env.World)

// Node is a machine with a disk, a network host and, while it is up, a sharded process.
type Node struct {
	world  *World
	name   string
	index  int
	shards int
	boot   Boot
	host   *network.Host
	noise  chance.Stream
	// disk is env.World.Disk, and the first of disks.
	disk  *disk.Disk
	disks []*disk.Disk
	// LogDirs, when set, are the log directories of the next process.
	LogDirs []LogDir
	// Bucket, when set, is the object store of the next process. Nodes may share one.
	Bucket *simobjects.Bucket
	// Places, when set, lists the disk operations that the program is known to perform. Crashes target
	// them.
	Places []disk.Place
	// OnTerminate, when set, requests a clean shutdown of the program.
	OnTerminate func()
	// OnEnd, when set, is called when a process ends before the run does. It must not change the
	// simulation.
	OnEnd func()
	// Leading, when set, returns the number of leaderships that the node holds.
	Leading func() int
	// KeepsCache, when set, reports whether a power loss now leaves the page cache intact.
	KeepsCache func() bool
	// JumpsAreErrors makes the fault node.clock-jump act like MissetClock instead of JumpClock.
	JumpsAreErrors bool
	// hasUnreplicated, when set, is called by HasUnreplicated.
	hasUnreplicated func()

	process *process
	// incarnations counts the processes so far.
	incarnations int
	// skew is the wall clock's offset from simulated time: the sum of all clock jumps.
	skew  time.Duration
	jumps []Jump
	// clockError is the part of skew that a broker can detect.
	clockError time.Duration
	// wrongUntil is when a large clockError last changed, or 0.
	wrongUntil kafka.Instant
	// restarts is set if the node restarts automatically after its process exits.
	restarts bool
	// client is set by AddClient. No fault crashes such a node.
	client   bool
	starting bool
	// staysDown is set if the last process exited under KeepDown, and by HoldDown. It suppresses a
	// start that is still scheduled.
	staysDown bool
	// failsStart is set by FailNextStart. The next startup may then get a disk error even after faults
	// have ended; the fault plan decides.
	failsStart bool
	haltReason error
}

// process is one incarnation of a node's program.
type process struct {
	shards []*shard
	pipes  [][]*pipe
	// logger is created by Node.Logger.
	logger *logging.Handler
}

// AddNode adds a machine and schedules its program to boot immediately. The node restarts
// automatically when its process exits.
func (w *World) AddNode(name string, shards int, boot Boot) *Node {
	n := &Node{
		world: w, name: name, index: len(w.nodes), shards: shards, boot: boot,
		noise: w.noise.Fork("node " + name), restarts: true,
	}
	n.host = w.network.AddHost(name)
	n.disk = disk.New(w.scheduler, w.plan, n.index, name, w.config.Disk, n.noise.Fork("disk"))
	n.disks = []*disk.Disk{n.disk}
	w.nodes = append(w.nodes, n)
	n.startIn(0)
	return n
}

// AddClient adds a single-shard machine for a test client. It does not restart automatically.
func (w *World) AddClient(name string, boot Boot) *Node {
	n := w.AddNode(name, 1, boot)
	n.restarts, n.client = false, true
	return n
}

// Name returns the node's name, which is also its host name.
func (n *Node) Name() string { return n.name }

// KeyByName makes the node's faults, operations and latencies depend on its name instead of its
// index, so that they stay the same when other nodes are added before it.
func (n *Node) KeyByName() {
	key := chance.Text(n.name)
	n.world.plan.SetKey(n.index, key)
	n.host.SetKey(key)
}

// Index returns the node's zero-based position in World.Nodes.
func (n *Node) Index() int { return n.index }

// Wall returns the node's wall-clock time.
func (n *Node) Wall() kafka.Timestamp {
	since := time.Duration(n.world.scheduler.Now()) + n.skew
	return n.world.epoch + kafka.Timestamp(since/time.Millisecond)
}

// JumpClock moves the node's wall clock, independently of the fault plan. Use it for runs in which
// days must pass: a broker takes the new time for true. See also MissetClock.
func (n *Node) JumpClock(by time.Duration) {
	n.jump(by)
	subject := "skew is now " + n.skew.String()
	if by != 0 && !n.client && n.world.directed().Listens() {
		n.world.directed().Record(fault.NodeClockJump, n.name, subject)
		return
	}
	n.world.alarm(n.name, "clock", subject, 0, 0)
}

// Jump holds the wall-clock times just before and after a jump.
type Jump struct{ From, To kafka.Timestamp }

// Jumps returns the node's clock jumps, oldest first. The caller must not modify them.
func (n *Node) Jumps() []Jump { return n.jumps }

func (n *Node) jump(by time.Duration) {
	from := n.Wall()
	n.skew += by
	n.disturbances().Add(disturbance.Node(n.index), disturbance.ClockJump, 0)
	n.jumps = append(n.jumps, Jump{From: from, To: n.Wall()})
}

func (n *Node) disturbances() *disturbance.Ledger { return n.world.Trace().Disturbances }

// Up reports whether the node's program runs.
func (n *Node) Up() bool { return n.process != nil }

// Doomed reports whether the node's process has crashed during the current turn of an event loop.
// The process keeps running until the turn ends, but its actions have no effect.
func (n *Node) Doomed() bool {
	return n.Up() &&
		slices.ContainsFunc(n.process.shards, func(s *shard) bool { return s.lane.Gone() })
}

// Shards returns the shard count of the current or next process.
func (n *Node) Shards() int { return n.shards }

// Incarnations returns the number of processes started so far.
func (n *Node) Incarnations() int { return n.incarnations }

// Disk returns the node's first disk.
func (n *Node) Disk() *disk.Disk { return n.disk }

// LastWord returns the reason passed to the program's last Halt, or nil.
func (n *Node) LastWord() error { return n.haltReason }

// KeepDown disables automatic restarts.
func (n *Node) KeepDown() { n.restarts = false }

// HoldDown is like KeepDown, but also cancels a start that is already scheduled, even the first.
func (n *Node) HoldDown() {
	n.restarts = false
	n.staysDown = true
	if n.incarnations == 0 {
		n.disturbances().Set(disturbance.Node(n.index), disturbance.Down, nil, true)
	}
}

// ComeBack undoes KeepDown and HoldDown, and starts the node if it is down.
func (n *Node) ComeBack() {
	n.restarts = true
	n.Start()
}

// StartWith sets the shard count of the next process.
func (n *Node) StartWith(shards int) { n.shards = shards }

// Stories describes each of the node's tasks and what it is waiting for.
func (n *Node) Stories() []string {
	var lines []string
	if n.process == nil {
		return append(lines, n.name+" is down")
	}
	for _, s := range n.process.shards {
		for _, story := range s.lane.Loop.Stories() {
			lines = append(lines, s.lane.Name+": "+story)
		}
	}
	return lines
}

// Buffered returns the total size of the received frames that the node has not released. A nonzero
// result for an idle program indicates a leak.
func (n *Node) Buffered() (bytes int64) {
	if n.process != nil {
		for _, s := range n.process.shards {
			bytes += s.stack.Buffered()
		}
	}
	return bytes
}

// Connections returns the number of connections that the program has open.
func (n *Node) Connections() int { return n.host.Connections() }

// ConnectionsWith returns how many of the program's open connections are with another node.
func (n *Node) ConnectionsWith(other *Node) int { return n.host.ConnectionsWith(other.host) }

// Spawn starts a task on a shard of the node's program, as if the program had spawned the task
// itself. It returns false if the node is down.
func (n *Node) Spawn(shard int, name string, fn func(t *task.Task, w *env.World)) bool {
	if n.process == nil {
		return false
	}
	s := n.process.shards[shard]
	s.lane.Loop.Spawn(name, func(t *task.Task) { fn(t, &s.world) })
	s.lane.Kick()
	return true
}

// AfterTurn calls observe after each turn of a shard of the current process. The node must be up.
func (n *Node) AfterTurn(shard int, observe func()) {
	lane := n.process.shards[shard].lane
	lane.AfterTurn = append(lane.AfterTurn, observe)
}

// startIn boots the node after d, unless the node is up by then. While faults are still active
// (before World.Calm), startIn does nothing if a start is already scheduled.
func (n *Node) startIn(d time.Duration) {
	if n.starting && !n.world.calm {
		return
	}
	n.starting = true
	n.world.scheduler.After(d, schedule.Start, n, nil, uint64(n.index), 0)
}

// Act handles a scheduled start.
func (n *Node) Act(*schedule.Event) {
	n.starting = false
	if !n.staysDown {
		n.Start()
	}
}

// Start boots the node if it is down.
func (n *Node) Start() {
	if n.process != nil || n.world.closed {
		return
	}
	w := n.world
	w.Trace().Recording.Start(w.Now(), n.name)
	n.disturbances().End(disturbance.Node(n.index), disturbance.Down)
	n.incarnations++
	n.host.Boot()
	if n.incarnations == 1 && n.restarts {
		n.aimAtFirstStart()
	}
	if n.incarnations > 1 {
		w.alarm(n.name, "starts", "", int64(n.incarnations), int64(n.shards))
		n.aimAtRecovery()
	}
	p := &process{}
	n.process = p
	for i := range n.shards {
		p.shards = append(p.shards, n.newShard(i))
	}
	p.pipes = newPipes(n, p.shards)
	for _, s := range p.shards {
		s.lane.Post(s)
		if n.process != p {
			return // the program halted in its first turn
		}
	}
}

// workerTime is the typical upper bound for a computation on a worker thread.
const workerTime = 200 * time.Microsecond

// clockSpread is the range of initial monotonic clock values.
const clockSpread = uint64(1000 * time.Hour)

func (n *Node) newShard(index int) *shard {
	w := n.world
	life := n.noise.ForkNumber("process", uint64(n.incarnations)<<16|uint64(index))
	clock := life.Fork("clock")
	start := kafka.Instant(clock.Below(clockSpread))
	lane := w.scheduler.NewLane(n.name+"/"+strconv.Itoa(index), start, w.turnCost)
	s := &shard{node: n, index: index, count: n.shards, lane: lane, random: life.Fork("random")}
	s.stack = n.host.Stack(lane)
	s.world = env.World{
		Loop: lane.Loop, Clock: s, Random: &random{s.random}, Network: s.stack,
		Disk: n.mount(n.disk, lane), Shards: s, Trace: s, Halt: s.halt, Verifies: true, Log: s.log,
	}
	s.world.LogDirs = n.mountLogDirs(lane, s.world.Disk)
	s.world.Objects = n.objects(s, life.Fork("objects"))
	another := life.Fork("beside")
	s.world.OnWorker = func(t *task.Task, work func()) {
		// Simulate a worker thread by sleeping first and running the work afterwards. If another task
		// wrongly modifies the work's memory in the meantime, the work sees the change, which exposes the
		// race.
		t.Sleep(another.Tail(workerTime))
		work()
	}
	lane.Loop.Observe = s.observe
	return s
}

// Kill ends the node's process as kill -9 does.
func (n *Node) Kill() {
	n.recordCrash(false)
	n.end(n.host.Kill, (*disk.Disk).Kill)
}

// PowerLoss crashes the whole machine, including the kernel.
func (n *Node) PowerLoss() {
	n.recordCrash(true)
	defer n.world.directed().Mute()()
	if n.KeepsCache != nil && n.KeepsCache() {
		n.end(n.host.PowerLoss, (*disk.Disk).Kill)
		return
	}
	n.end(n.host.PowerLoss, (*disk.Disk).PowerLoss)
}

// recordCrash records a directed crash. Ending a test client is not a fault.
func (n *Node) recordCrash(power bool) {
	switch {
	case !n.Up() || n.client:
	case power:
		n.world.directed().Record(fault.NodePowerLoss, n.name, "")
	default:
		n.world.directed().Record(fault.NodeKill, n.name, "")
	}
}

// end stops the program's tasks and then applies the crash to the node's network host and disks.
func (n *Node) end(host func(), disks func(*disk.Disk)) {
	p := n.process
	if p == nil {
		return
	}
	n.process, n.staysDown = nil, !n.restarts
	n.disturbances().End(disturbance.Node(n.index), disturbance.Shutdown|disturbance.Paused)
	n.disturbances().Set(disturbance.Node(n.index), disturbance.Down, nil, true)
	if p.logger != nil {
		p.logger.Flush()
	}
	n.world.Trace().Recording.End(n.world.Now(), n.name)
	if n.OnEnd != nil && !n.world.closed {
		n.OnEnd()
	}
	for _, s := range p.shards {
		s.lane.Kill()
		assert.That(s.lane.Loop.Tasks() == 0, "no task outlives its process")
	}
	host()
	n.eachDisk(disks)
	if n.restarts && !n.world.closed {
		n.startIn(n.restartDelay())
	}
}

// restartDelay returns the time that a supervisor takes to restart the process.
func (n *Node) restartDelay() time.Duration {
	if n.world.calm {
		return 10 * time.Millisecond
	}
	if n.world.plan.On(fault.DiskErrorAtCallSite) { // the node restarts dozens of times
		return 10*time.Millisecond + n.noise.Tail(10*time.Millisecond)
	}
	return 10*time.Millisecond + n.noise.Tail(500*time.Millisecond)
}

// crash cuts the node's power or kills its process.
func (n *Node) crash(power bool) {
	defer n.world.directed().Mute()()
	if power {
		n.PowerLoss()
	} else {
		n.Kill()
	}
}

// Doom crashes the node by a power loss or a kill. If called during one of the node's turns, it
// defers the crash to the end of the turn, and the program's remaining actions have no effect.
func (n *Node) Doom(power bool) {
	n.recordCrash(power)
	if n.process == nil {
		return
	}
	for _, s := range n.process.shards {
		if s.lane.Running() {
			s.lane.Doom(func() { n.crash(power) })
			return
		}
	}
	n.crash(power)
}

// Pause suspends all shards of the node until resume is called.
func (n *Node) Pause() (resume func()) {
	s := &stall{}
	if n.process != nil {
		s.shards = append(s.shards, n.process.shards...)
	}
	return n.pause(s, fault.NodePause, "of the process")
}

// PauseShard is like Pause for one shard of a running node, as if a system call did not return.
func (n *Node) PauseShard(index int) (resume func()) {
	s := &stall{shards: []*shard{n.process.shards[index]}}
	return n.pause(s, fault.NodeShardStall, "of shard "+strconv.Itoa(index))
}

func (n *Node) pause(s *stall, kind fault.Kind, subject string) (resume func()) {
	n.world.directed().Set(kind, n.name, subject, n.Up())
	s.begin()
	return func() {
		n.world.directed().Set(kind, n.name, subject, false)
		s.end()
	}
}

// Occupy queues tasks on a shard that each use the CPU for the given time.
func (n *Node) Occupy(shard, tasks int, each time.Duration) {
	n.world.directed().Record(fault.NodeShardStall, n.name,
		fmt.Sprintf("shard %d is busy for %v", shard, time.Duration(tasks)*each))
	n.disturbances().Add(disturbance.Node(n.index), disturbance.Busy, time.Duration(tasks)*each)
	for range tasks {
		n.Spawn(shard, "use the CPU", func(*task.Task, *env.World) {
			n.process.shards[shard].lane.Compute(each)
		})
	}
}
