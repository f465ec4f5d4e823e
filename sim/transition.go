package sim

import (
	"time"

	"odradek/core/kafka"
	"odradek/sim/chance"
	"odradek/sim/fault"
	"odradek/sim/internal/schedule"
)

// The window after a state transition, in which a node has acted on new state that is not yet
// durable or known to its peers, lasts microseconds. Faults at random times almost never hit it. So
// a program reports its transitions by name, and each run targets a few of the names. A fault
// follows a targeted transition at once, a few disk operations later, or within a network round
// trip.
const (
	// A run targets one in targetedOneIn transition names.
	targetedOneIn = 3
	// The first eagerTransitions occurrences of a name are all candidates for a fault. Later
	// occurrences are increasingly unlikely to be, so that frequent transitions do not dominate.
	eagerTransitions = 3
	// A fault follows the transition within 1<<transitionStepBits disk operations or
	// 1<<transitionDelayBits microseconds. Every order of magnitude below these limits is equally
	// likely.
	transitionStepBits  = 4
	transitionDelayBits = 14
	// One in peerOneIn faults hits a random node instead of the node that made the transition.
	peerOneIn = 5
)

// occurrences counts the transitions of one name. Those at the same instant count once.
type occurrences struct {
	count uint64
	last  kafka.Instant
}

// Transition reports that the node's program has just changed state. A fault may follow: see
// fault.NodeAfterTransition. The name is a constant, such as "coordinator loaded".
func (n *Node) Transition(name string) {
	w := n.world
	if w.nemesis == nil || w.calm || !w.plan.On(fault.NodeAfterTransition) || !n.Up() ||
		!w.nemesis.isCandidate(name) || n.Doomed() {
		return
	}
	value, happens := w.plan.Draw(fault.NodeAfterTransition, n.index)
	if !happens {
		return
	}
	pick := chance.New(value, "transition")
	victim := n
	if targets := w.nemesis.targets; pick.OneIn(peerOneIn) {
		victim = targets[pick.Below(uint64(len(targets)))]
	}
	victim.harmAfter(" after \""+name+"\" on "+n.name, &pick)
}

// isCandidate counts a transition and reports whether this occurrence is eligible for a fault.
func (m *nemesis) isCandidate(name string) bool {
	hash := chance.Combine(m.world.config.Seed, chance.Text(name))
	if hash%targetedOneIn != 0 {
		return false
	}
	seen := m.transitions[name]
	if seen.last == m.world.Now() {
		return false
	}
	seen = occurrences{seen.count + 1, m.world.Now()}
	m.transitions[name] = seen
	hash = chance.Combine(hash, seen.count)
	return hash%(seen.count*seen.count) < eagerTransitions*eagerTransitions
}

// harmAfter injects the fault that follows a transition. It picks the effect of another fault kind
// at random, and does nothing if the run does not allow that kind.
func (n *Node) harmAfter(where string, pick *chance.Stream) {
	w, allowed := n.world, n.world.config.Faults
	effects := [...]fault.Kind{fault.NodeCrashInIO, fault.NodeCrashInIO, fault.NodeCrashInIO,
		fault.NodeKill, fault.NodePowerLoss, fault.NodeOutage, fault.NodeTerminate, fault.NodePause,
		fault.NodeShardStall, fault.NetworkPartition, fault.DiskStall, fault.DiskFull,
		fault.DiskErrorAtPlace}
	effect := effects[pick.Below(uint64(len(effects)))]
	d := n.drawDisk(pick)
	if !allowed.Has(effect) || effect == fault.NodeCrashInIO && d.Aimed() {
		w.plan.Void(fault.NodeAfterTransition)
		return
	}
	if effect == fault.DiskErrorAtPlace {
		d.FailSoon(fault.NodeAfterTransition, pick.Uint64())
		return
	}
	a := &pendingCrash{kind: fault.NodeAfterTransition, where: where}
	w.pendingCrashes = append(w.pendingCrashes, a)
	if effect == fault.NodeCrashInIO {
		steps := 1 + pick.Below(1<<pick.Below(transitionStepBits+1))
		n.crashInIO(d, a, w.Now(), int(steps), allowed.Has(fault.NodePowerLoss) && !pick.OneIn(3))
		return
	}
	delay := time.Duration(pick.Below(1<<pick.Below(transitionDelayBits+1))) * time.Microsecond
	w.later(delay, schedule.Fault, func() {
		if a.over {
			return
		}
		a.over = true
		fired := n.applyEffect(effect, pick)
		if w.plan.Settle(a.kind, fired); fired {
			w.alarm(n.name, a.kind.String(), effect.String()+where, 0, 0)
		}
	})
}

// applyEffect injects a fault of the given kind into the node now, and reports whether it fired.
func (n *Node) applyEffect(effect fault.Kind, pick *chance.Stream) bool {
	switch effect {
	case fault.NodeOutage:
		return n.world.nemesis.outage()
	case fault.NetworkPartition:
		return n.isolate(10*time.Millisecond + pick.Tail(time.Second))
	}
	fired, _ := n.world.nemesis.harmNode(effect, n, pick)
	return fired
}
