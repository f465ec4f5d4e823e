package sim

import (
	"fmt"
	"time"

	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/sim/chance"
	"odradek/sim/disk"
	"odradek/sim/fault"
	"odradek/sim/internal/disturbance"
	"odradek/sim/internal/schedule"
)

// nemesis injects faults over time. Each fault kind has its own timeline of ticks. At each tick the
// fault plan decides whether the fault fires, and that decision's random value selects the victim
// and the parameters. Shrink can therefore remove one decision without changing the others.
type nemesis struct {
	world     *World
	targets   []*Node
	noise     chance.Stream
	stopped   bool
	stalls    []*stall
	timelines []*timeline
	// transitions counts, by name, the state transitions that programs have reported (transition.go).
	transitions map[string]occurrences
}

// period is the typical interval between the ticks of one kind.
const period = 2 * time.Second

// interval returns the tick interval of a fault kind. It is shorter for faults that target a
// disk.Place, because many of those never fire. It is also shorter for clean shutdowns, because
// some places are reached only during a shutdown.
func interval(k fault.Kind) time.Duration {
	switch k {
	case fault.NodeCrashAtPlace:
		return period / 24
	case fault.DiskErrorAtPlace:
		return period / 40
	case fault.NodeTerminate:
		return period / 3
	}
	return period
}

// Unleash starts injecting scheduled faults into the target nodes. Link faults can affect any two
// nodes of the world.
func (w *World) Unleash(targets ...*Node) {
	assert.That(len(targets) > 0, "fault injection has at least one target node")
	m := &nemesis{world: w, targets: targets, noise: w.noise.Fork("nemesis"),
		transitions: map[string]occurrences{}}
	w.nemesis = m
	for _, k := range fault.All() {
		if k.Describe().Moment == fault.Scheduled && w.plan.On(k) {
			t := &timeline{nemesis: m, kind: k, noise: m.noise.ForkNumber("timeline", uint64(k))}
			m.timelines = append(m.timelines, t)
			t.next()
		}
	}
}

// timeline schedules the ticks of one fault kind.
type timeline struct {
	nemesis *nemesis
	kind    fault.Kind
	noise   chance.Stream
	// last is the time of the previous tick, and due that of the next.
	last, due kafka.Instant
	// redraws identifies the tick's event. Events from before the latest redraw are ignored.
	redraws uint64
}

// NextFault returns the next instant at which a scheduled fault may fire, or kafka.Never. It
// ignores faults that wait for a specific disk operation.
func (w *World) NextFault() kafka.Instant {
	next := kafka.Never
	if w.nemesis == nil || w.nemesis.stopped {
		return next
	}
	for _, t := range w.nemesis.timelines {
		if t.kind != fault.NodeCrashAtPlace && t.kind != fault.DiskErrorAtPlace {
			next = min(next, t.due)
		}
	}
	return next
}

func (t *timeline) next() {
	t.last = t.nemesis.world.Now()
	t.schedule(t.drawDue())
}

// redrawsMax bounds the attempts of redraw, which rarely succeed after an unusually long wait.
const redrawsMax = 256

// redraw chooses a new time for the pending tick, so that a branch does not inherit it. Rejecting
// times that have passed preserves the distribution of intervals.
func (t *timeline) redraw() {
	for range redrawsMax {
		if due := t.drawDue(); due >= t.nemesis.world.Now() {
			t.redraws++
			t.schedule(due)
			return
		}
	}
}

func (t *timeline) drawDue() kafka.Instant {
	return t.last.Plus(10*time.Millisecond + t.noise.Tail(interval(t.kind)))
}

func (t *timeline) schedule(due kafka.Instant) {
	t.due = due
	t.nemesis.world.scheduler.At(due, schedule.Fault, t, nil, uint64(t.kind), t.redraws)
}

// Act handles one tick.
func (t *timeline) Act(e *schedule.Event) {
	m := t.nemesis
	if m.stopped || e.B != t.redraws {
		return
	}
	if value, happens := m.world.plan.Draw(t.kind, fault.World); happens {
		m.inject(t.kind, value)
	}
	t.next()
}

// inject injects a fault of kind k.
func (m *nemesis) inject(k fault.Kind, value uint64) {
	defer m.world.directed().Mute()()
	pick := chance.New(value, "strike")
	n := m.targets[pick.Below(uint64(len(m.targets)))]
	switch k {
	case fault.NodeCrashInIO:
		n.scheduleCrash(k, value)
		return
	case fault.NodeCrashAtPlace:
		n.aimAtPlace(value)
		return
	case fault.DiskErrorAtPlace:
		n.failAtPlace(value)
		return
	case fault.LinkPartition, fault.LinkPartitionOneWay, fault.NetworkSlowLink, fault.NetworkLate:
		m.harmLink(k, &pick)
		return
	case fault.NetworkPartition:
		m.world.plan.Settle(k, m.partition(&pick))
		return
	case fault.NodeRollingRestart:
		m.world.plan.Settle(k, m.rollingRestart(&pick))
		return
	case fault.NodeOutage:
		m.aimOutage(n, &pick)
		return
	case fault.NodeChase:
		m.world.plan.Settle(k, m.chase(2+int(pick.Below(3)), pick))
		return
	}
	fired, subject := m.harmNode(k, n, &pick)
	m.world.plan.Settle(k, fired)
	if fired {
		m.world.alarm(n.name, k.String(), subject, 0, 0)
	}
}

// aimOutage cuts the power to all targets. Half of the time it first stalls one node's disk, so
// that the node loses data that its peers believe it has.
func (m *nemesis) aimOutage(slow *Node, pick *chance.Stream) {
	w := m.world
	if len(m.targets) < 2 || pick.OneIn(2) {
		w.plan.Settle(fault.NodeOutage, m.outage())
		return
	}
	a, d := &pendingCrash{kind: fault.NodeOutage}, 10*time.Millisecond+pick.Tail(100*time.Millisecond)
	w.pendingCrashes = append(w.pendingCrashes, a)
	slow.drawDisk(pick).StallUntil(w.Now().Plus(d))
	w.alarm(slow.name, fault.NodeOutage.String(), "preceded by a disk stall for "+d.String(), 0, 0)
	w.later(d, schedule.Fault, func() {
		if !a.over {
			a.over = true
			w.plan.Settle(a.kind, m.outage())
		}
	})
}

// outage cuts the power to all targets. It does nothing if there is only one target, because
// NodePowerLoss covers that case.
func (m *nemesis) outage() (fired bool) {
	if len(m.targets) < 2 {
		return false
	}
	for _, n := range m.targets {
		if n.Up() {
			m.world.reshard(n)
			n.crash(true)
			m.world.alarm(n.name, fault.NodeOutage.String(), "", 0, 0)
			fired = true
		}
	}
	return fired
}

// harmNode applies a fault to a node. It returns whether the fault fired, and a description.
func (m *nemesis) harmNode(k fault.Kind, n *Node, pick *chance.Stream) (bool, string) {
	defer m.world.directed().Mute()()
	d := 10*time.Millisecond + pick.Tail(300*time.Millisecond)
	switch k {
	case fault.NodeClockJump:
		n.injectJump(jump(pick))
		return true, "skew is now " + n.skew.String()
	case fault.DiskFull:
		left, full := int64(pick.Below(1<<20)), n.drawDisk(pick)
		m.world.faultEnds(d, full.Unsqueeze)
		if pick.OneIn(4) {
			full.TakeAll()
			return true, "no free or reserved space for " + d.String()
		}
		full.Squeeze(left)
		return true, fmt.Sprintf("%d bytes free for %v", left, d)
	case fault.NodeNoDescriptors:
		return true, m.limitDescriptors(n, pick, d)
	case fault.DiskNoInodes:
		return true, m.limitInodes(n, pick, d)
	case fault.DiskStall:
		n.drawDisk(pick).StallUntil(m.world.Now().Plus(d))
		return true, "for " + d.String()
	case fault.DiskBitRot:
		return n.flipBit(pick.Uint64())
	}
	if !n.Up() {
		return false, ""
	}
	subject := ""
	switch k {
	case fault.NodeTerminate:
		if n.OnTerminate == nil {
			return false, ""
		}
		n.OnTerminate()
	case fault.NodeKill, fault.NodePowerLoss:
		m.world.reshard(n)
		n.crash(k == fault.NodePowerLoss)
	case fault.NodePause:
		m.stall(n.process.shards, d)
		subject = "for " + d.String()
	case fault.NodeShardStall:
		s := n.process.shards[pick.Below(uint64(len(n.process.shards)))]
		m.stall([]*shard{s}, d)
		subject = fmt.Sprintf("shard %d for %v", s.index, d)
	}
	return true, subject
}

// flipBit flips a bit on the node's disk.
func (n *Node) flipBit(value uint64) (fired bool, subject string) {
	if !n.disk.FlipBit(value) {
		return false, ""
	}
	bits := n.disk.FlippedBits()
	last := bits[len(bits)-1]
	return true, fmt.Sprintf("%s at %d", last.Name, last.Position)
}

// jump returns a random clock jump of up to a day in either direction, usually much less.
func jump(pick *chance.Stream) time.Duration {
	scale := []time.Duration{time.Millisecond, time.Second, time.Minute, time.Hour}
	d := time.Duration(1+pick.Below(24)) * scale[pick.Below(4)]
	if pick.OneIn(2) {
		return -d
	}
	return d
}

// shardsMax is the largest shard count after a reshard.
const shardsMax = 4

// reshard decides whether the next process has a different shard count.
func (w *World) reshard(n *Node) {
	if v, happens := w.plan.Draw(fault.NodeReshard, n.index); happens {
		shards := 1 + int(v%shardsMax)
		w.plan.Settle(fault.NodeReshard, shards != n.shards)
		n.StartWith(shards)
	}
}

// stall is a temporary pause of some shards.
type stall struct {
	shards []*shard
	over   bool
}

func (m *nemesis) stall(shards []*shard, d time.Duration) {
	s := &stall{shards: append([]*shard(nil), shards...)}
	s.begin()
	m.stalls = append(m.stalls, s)
	m.world.faultEnds(d, s.end)
}

func (s *stall) begin() {
	for _, one := range s.shards {
		one.lane.Stall()
		one.node.disturbances().Set(disturbance.Node(one.node.index), disturbance.Paused, s, true)
	}
}

func (s *stall) end() {
	if s.over {
		return
	}
	s.over = true
	for _, one := range s.shards {
		one.lane.Resume()
		one.node.disturbances().Set(disturbance.Node(one.node.index), disturbance.Paused, s, false)
	}
}

// harmLink cuts or slows the link between two nodes.
func (m *nemesis) harmLink(k fault.Kind, pick *chance.Stream) {
	w := m.world
	count := uint64(len(w.nodes))
	from := int(pick.Below(count))
	to := (from + 1 + int(pick.Below(max(1, count-1)))) % len(w.nodes)
	if others := len(m.targets); k == fault.NetworkLate && others > 1 {
		// Delay only traffic between targets. Clients already expect to wait.
		first := from % others
		from = m.targets[first].index
		to = m.targets[(first+1+to%(others-1))%others].index
	}
	d := 10*time.Millisecond + pick.Tail(time.Second)
	net := w.network
	var fired bool
	switch k {
	case fault.LinkPartition:
		if fired = net.PartitionLink(from, to); fired {
			net.PartitionLink(to, from)
			w.faultEnds(d, func() { net.RepairLink(from, to); net.RepairLink(to, from) })
		}
	case fault.LinkPartitionOneWay:
		if fired = net.PartitionLink(from, to); fired {
			w.faultEnds(d, func() { net.RepairLink(from, to) })
		}
	case fault.NetworkLate:
		fired = net.Delay(from, to, pick.Uint64(), d)
	case fault.NetworkSlowLink:
		if fired = net.Slow(from, to, 2+int(pick.Below(100))); fired {
			w.faultEnds(d, func() { net.Slow(from, to, 0) })
		}
	}
	w.plan.Settle(k, fired)
	if fired {
		w.alarm(w.nodes[from].name, k.String(), fmt.Sprintf("to %s for %v", w.nodes[to].name, d), 0, 0)
	}
}

// Calm ends all faults, heals links and disks, resumes stalled shards and restarts crashed nodes.
// It corrects clock errors (see Node.MissetClock). Lost data and other clock skew remain.
func (w *World) Calm() {
	defer w.directed().Mute()()
	w.calm = true
	w.plan.Calm()
	w.directed().EndAll()
	w.alarm("", "calm", "faults end, everything heals", 0, 0)
	w.voidPendingFaults()
	if w.nemesis != nil {
		w.nemesis.stopped = true
		for _, s := range w.nemesis.stalls {
			s.end()
		}
	}
	w.network.Heal()
	for _, end := range w.outages {
		end()
	}
	for _, n := range w.nodes {
		n.eachDisk((*disk.Disk).Heal)
		n.correctClock()
		if n.restarts && !n.Up() {
			w.later(0, schedule.Start, n.Start)
		}
	}
}

// ResetSilentConnections resets the half-open connections that faults have left. Calm does not
// reset them.
func (w *World) ResetSilentConnections() { w.network.ResetSilent() }
