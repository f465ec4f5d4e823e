package sim

import (
	"slices"
	"time"

	"odradek/sim/fault"
	"odradek/sim/internal/schedule"
)

// Effect is what a SecondEvent does.
type Effect struct {
	Name string
	// Kind is the fault that Config.Faults must allow.
	Kind fault.Kind
	// Crashes is set if a process ends, so that the exact step decides which state is lost.
	Crashes bool
	// InIO is set if the effect hits a disk operation instead of following a turn.
	InIO bool
}

// effect is an Effect and its implementation.
type effect struct {
	Effect
	needsPeers bool
	// apply injects the fault now and reports whether it fired. An InIO effect has aim instead, which
	// is called at the transition.
	apply func(in *injection) bool
	aim   func(in *injection)
}

// effects is read-only.
var effects = [...]effect{
	{Effect: Effect{Name: "kill", Kind: fault.NodeKill, Crashes: true},
		apply: func(in *injection) bool { return in.crash(in.node, false) }},
	{Effect: Effect{Name: "power-loss", Kind: fault.NodePowerLoss, Crashes: true},
		apply: func(in *injection) bool { return in.crash(in.node, true) }},
	{Effect: Effect{Name: "outage", Kind: fault.NodeOutage, Crashes: true}, needsPeers: true,
		apply: func(in *injection) bool { return in.node.world.nemesis.outage() }},
	{Effect: Effect{Name: "kill-in-io", Kind: fault.NodeCrashInIO, Crashes: true, InIO: true},
		aim: func(in *injection) { in.crashInIO(false) }},
	{Effect: Effect{Name: "power-loss-in-io", Kind: fault.NodePowerLoss, Crashes: true, InIO: true},
		aim: func(in *injection) { in.crashInIO(true) }},
	{Effect: Effect{Name: "io-error", Kind: fault.DiskErrorAtPlace, InIO: true},
		aim: (*injection).failIO},
	{Effect: Effect{Name: "disk-stall-then-outage", Kind: fault.NodeOutage},
		apply: (*injection).loseWrites},
	{Effect: Effect{Name: "isolate-then-kill", Kind: fault.NodeKill}, needsPeers: true,
		apply: (*injection).depose},
	{Effect: Effect{Name: "kill-peer", Kind: fault.NodeKill}, needsPeers: true,
		apply: (*injection).killPeer},
	{Effect: Effect{Name: "shutdown", Kind: fault.NodeTerminate}, apply: (*injection).asUsual},
	{Effect: Effect{Name: "isolate", Kind: fault.NetworkPartition}, needsPeers: true,
		apply: func(in *injection) bool { return in.node.isolate(in.Lasts) }},
	{Effect: Effect{Name: "delay-output", Kind: fault.LinkPartitionOneWay},
		apply: (*injection).delayOutput},
	{Effect: Effect{Name: "pause", Kind: fault.NodePause},
		apply: func(in *injection) bool { return in.stall(func(*shard) bool { return true }) }},
	{Effect: Effect{Name: "stall-shard", Kind: fault.NodeShardStall},
		apply: func(in *injection) bool { return in.stallShards(true) }},
	{Effect: Effect{Name: "stall-other-shards", Kind: fault.NodeShardStall},
		apply: func(in *injection) bool { return in.stallShards(false) }},
	{Effect: Effect{Name: "disk-stall", Kind: fault.DiskStall},
		apply: func(in *injection) bool { return in.stallDisk(in.Lasts) }},
	{Effect: Effect{Name: "disk-full", Kind: fault.DiskFull}, apply: (*injection).asUsual},
	{Effect: Effect{Name: "clock-jump", Kind: fault.NodeClockJump}, apply: (*injection).asUsual},
}

// Effects returns every effect that a SecondEvent can have.
func Effects() []Effect {
	all := make([]Effect, len(effects))
	for i := range effects {
		all[i] = effects[i].Effect
	}
	return all
}

// Effects returns the effects that can be injected into this run. It returns nil before Unleash.
func (w *World) Effects() (possible []Effect) {
	for i := range effects {
		if w.nemesis != nil && effects[i].appliesTo(w) {
			possible = append(possible, effects[i].Effect)
		}
	}
	return possible
}

func (e *effect) appliesTo(w *World) bool {
	return w.config.Faults.Has(e.Kind) && (!e.needsPeers || len(w.nemesis.targets) > 1)
}

// asUsual injects the effect's kind of fault with random parameters.
func (in *injection) asUsual() bool { return in.node.applyEffect(in.effect.Kind, &in.pick) }

// crash ends a node's process and keeps it down for the event's duration. That decides whether the
// node reloads its own state or another node takes over.
func (in *injection) crash(n *Node, power bool) bool {
	if !n.Up() {
		return false
	}
	if n.restarts {
		n.startIn(in.Lasts)
	}
	n.world.reshard(n)
	n.crash(power)
	return true
}

func (in *injection) crashInIO(power bool) {
	if d := in.node.drawDisk(&in.pick); !d.Aimed() {
		in.node.crashInIO(d, in.pendingCrash, in.node.world.Now(), in.Step+1, power)
	}
}

func (in *injection) failIO() {
	in.over = true // the disk settles the decision
	in.node.drawDisk(&in.pick).FailNth(in.kind, in.Step+1, in.pick.Uint64())
}

func (in *injection) stallDisk(d time.Duration) bool {
	in.node.drawDisk(&in.pick).StallUntil(in.node.world.Now().Plus(d))
	return true
}

// doomedForMax bounds the time from the first half of a combined effect to its crash. It is long
// enough for responses to reach their clients, and shorter than most timeouts.
const doomedForMax = 40 * time.Millisecond

// loseWrites keeps the node's next writes from becoming durable, and then cuts the power to all
// nodes. Whatever the node has acknowledged in between without waiting for its disk is lost.
func (in *injection) loseWrites() bool {
	w, d := in.node.world, in.pick.Between(time.Millisecond, doomedForMax)
	in.stallDisk(d + time.Microsecond)
	in.unlessCalm(d, func() {
		w.alarm(in.node.name, fault.NodePowerLoss.String(), "", 0, 0)
		in.crash(in.node, true)
		w.nemesis.outage()
	})
	return true
}

// depose keeps the node's next writes from reaching its peers, and then kills it.
func (in *injection) depose() bool {
	d := in.pick.Between(time.Millisecond, doomedForMax)
	in.unlessCalm(d, func() {
		in.node.world.alarm(in.node.name, fault.NodeKill.String(), "", 0, 0)
		in.crash(in.node, false)
	})
	return in.node.isolate(d + in.Lasts)
}

func (in *injection) unlessCalm(d time.Duration, fn func()) {
	in.node.world.later(d, schedule.Fault, func() {
		if !in.node.world.calm {
			fn()
		}
	})
}

// killPeer kills another node, such as the controller or the leader that this node depends on.
func (in *injection) killPeer() bool {
	peers := in.node.world.nemesis.shuffled(&in.pick)
	i := slices.IndexFunc(peers, func(n *Node) bool { return n != in.node && n.Up() })
	if i < 0 {
		return false
	}
	in.where = " " + peers[i].name + in.where
	return in.crash(peers[i], false)
}

// delayOutput holds everything that the node sends, so that requests time out and are retried
// although they have taken effect.
func (in *injection) delayOutput() bool {
	w := in.node.world
	for _, other := range w.nodes {
		if other != in.node {
			w.PartitionOneWay(in.node, other)
			w.faultEnds(in.Lasts, func() { w.RepairOneWay(in.node, other) })
		}
	}
	return true
}

// stallShards stalls either the shard that made the transition or all others, which reorders their
// messages. A random shard stands in if the transition was seen from outside the node.
func (in *injection) stallShards(own bool) bool {
	shards := in.node.process.shards
	if !slices.Contains(shards, in.shard) {
		in.shard = shards[in.pick.Below(uint64(len(shards)))]
	}
	return in.stall(func(s *shard) bool { return (s == in.shard) == own })
}

func (in *injection) stall(chosen func(*shard) bool) bool {
	shards := slices.DeleteFunc(slices.Clone(in.node.process.shards),
		func(s *shard) bool { return !chosen(s) })
	in.node.world.nemesis.stall(shards, in.Lasts)
	return len(shards) > 0
}
