package fault

import (
	"cmp"
	"slices"
	"time"

	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/order"
	"odradek/sim/chance"
)

// million is the denominator of all probabilities.
const million = 1_000_000

// Config selects the faults that a plan may draw.
type Config struct {
	Seed uint64
	// Allowed are the kinds that may be enabled. Operation always is.
	Allowed Set
	// Swarm uses the seed to disable about half of the allowed kinds and to vary the probabilities of
	// the others.
	Swarm bool
	// Intensity multiplies the probabilities. Zero means 1.
	Intensity uint32
	// Replay, if not nil, is the complete list of decisions. Nothing is chosen at random.
	Replay []Decision
	// ByTime replays each decision at the first draw of its kind and node at or after Decision.At,
	// instead of at draw number Decision.Nth. This helps shrinking: removing many entries changes the
	// draw numbers of the rest of the run.
	ByTime bool
	// Clock supplies the time of decisions.
	Clock func() kafka.Instant
}

// Plan decides which faults occur in one run.
type Plan struct {
	seed    uint64
	chances [Kinds]uint32
	draws   [][Kinds]uint32 // indexed by node+1
	keys    []uint64        // indexed by node+1; see SetKey
	// replay, if not nil, holds the decisions to replay. replayed is the set of their kinds.
	replay    map[decisionKey]uint64
	replayed  Set
	byTime    map[decisionKey][]Decision // the keys have nth set to 0
	clock     func() kafka.Instant
	made      []Decision
	ledger    [Kinds]Tally
	calm      bool
	suspended Set
	forced    Set
}

// One seed in seldomOneIn enables the Seldom kinds.
const seldomOneIn = 4

// One seed in rareOneIn enables the Rare kinds.
const rareOneIn = 12

// New creates the plan for a run.
func New(c Config) *Plan {
	p := &Plan{seed: chance.Combine(c.Seed, chance.Text("faults")), clock: c.Clock}
	swarm := chance.New(c.Seed, "swarm")
	seldom := swarm.Fork("seldom")
	noSeldom := !seldom.OneIn(seldomOneIn)
	rare := swarm.Fork("names")
	noRare := !rare.OneIn(rareOneIn)
	for k := range Kinds {
		scaled := uint64(catalogue[k].Millionths) * uint64(max(1, c.Intensity))
		millionths := uint32(min(million, scaled))
		if k == Operation {
			p.chances[k] = millionths
			continue
		}
		draw := swarm.ForkNumber("kind", uint64(k))
		off, scale := draw.OneIn(2), draw.Below(5)
		if k.Seldom() {
			off = noSeldom
		}
		if k.Rare() {
			off = noRare
		}
		if k == DiskLostWrite || k == DiskMisdirectedWrite {
			off = false // only a workload that is about these faults draws them
		}
		switch {
		case !c.Allowed.Has(k) || c.Swarm && off:
		case c.Swarm:
			p.chances[k] = vary(millionths, scale)
		default:
			p.chances[k] = millionths
		}
	}
	if c.Replay != nil {
		p.load(c.Replay, c.ByTime)
	}
	return p
}

// load indexes the decisions to replay.
func (p *Plan) load(list []Decision, byTime bool) {
	p.replay = make(map[decisionKey]uint64, len(list))
	p.byTime = map[decisionKey][]Decision{}
	list = slices.Clone(list)
	order.SortStable(list, func(a, b Decision) int { return cmp.Compare(a.At, b.At) })
	for _, d := range list {
		p.replayed = p.replayed.With(d.Kind)
		if byTime {
			key := decisionKey{kind: d.Kind, node: d.Node}
			p.byTime[key] = append(p.byTime[key], d)
		} else {
			p.replay[decisionKey{d.Kind, d.Node, d.Nth}] = d.Value
		}
	}
}

// vary scales a probability by 1/4, 1/2, 1, 2 or 4, for a step of 0 to 4 respectively.
func vary(millionths uint32, step uint64) uint32 {
	return max(1, min(million, millionths<<step>>2))
}

// On reports whether a kind can happen in this run.
func (p *Plan) On(k Kind) bool { return p.chances[k] > 0 || (p.replayed | p.forced).Has(k) }

// SetKey makes the random decisions for a node depend on key instead of the node's index.
func (p *Plan) SetKey(node int, key uint64) {
	for node+1 >= len(p.keys) {
		p.keys = append(p.keys, 0)
	}
	p.keys[node+1] = key
}

// Reseed makes all later random decisions depend on seed as well.
func (p *Plan) Reseed(seed uint64) { p.seed = chance.Combine(p.seed, seed) }

// Force makes every draw of the given kinds happen until the next call to Force, even if a kind is
// disabled or suspended. Like Suspend, it has no effect on a replay.
func (p *Plan) Force(kinds Set) { p.forced = kinds }

// Calm ends all faults, so that the last part of a run can check that the system recovers. Client
// operations (kind Operation) are still drawn.
func (p *Plan) Calm() { p.calm, p.suspended = true, 0 }

// Suspend disables the given kinds until the next call to Suspend or Calm. It has no effect on a
// replay, whose decision list already omits the suspended faults. Shrinking that list may shift a
// remaining fault into a suspended period, and the fault must still occur.
func (p *Plan) Suspend(kinds Set) { p.suspended = kinds }

// During calls fn with faults temporarily enabled, even after Calm.
func (p *Plan) During(fn func()) {
	calm := p.calm
	p.calm = false
	fn()
	p.calm = calm
}

// Draw decides whether a kind occurs now on a node (or World). If so, value is a nonzero random
// number, which a replay reproduces.
func (p *Plan) Draw(k Kind, node int) (value uint64, happens bool) {
	// The effects of crashes are numbered even while they are disabled, because Force may enable them
	// later and a replay has them enabled from the start.
	if !p.On(k) && catalogue[k].Moment != Crashing {
		return 0, false
	}
	for node+1 >= len(p.draws) {
		p.draws = append(p.draws, [Kinds]uint32{})
	}
	d := Decision{Kind: k, Node: node, Nth: p.draws[node+1][k], At: p.clock()}
	p.draws[node+1][k]++
	if p.calm && k != Operation {
		return 0, false
	}
	if d.Value = p.decide(d); d.Value == 0 {
		return 0, false
	}
	p.made = append(p.made, d)
	p.ledger[k].Planned++
	return d.Value, true
}

func (p *Plan) decide(d Decision) uint64 {
	if p.replay != nil {
		return p.replayedValue(d)
	}
	forced := p.forced.Has(d.Kind)
	if !forced && p.suspended.Has(d.Kind) {
		return 0
	}
	seed, node := p.seed, uint64(uint32(d.Node+1))
	if d.Node+1 < len(p.keys) && p.keys[d.Node+1] != 0 {
		seed, node = chance.Combine(seed, p.keys[d.Node+1]), 0
	}
	r := chance.Combine(seed, uint64(d.Kind)<<56|node<<32|uint64(d.Nth))
	if !forced && chance.Scale(r, million) >= uint64(p.chances[d.Kind]) {
		return 0
	}
	return chance.Mix(r) | 1<<63
}

func (p *Plan) replayedValue(d Decision) uint64 {
	key := decisionKey{kind: d.Kind, node: d.Node}
	if list := p.byTime[key]; len(list) > 0 && list[0].At <= d.At.Plus(slack(d.Kind)) {
		p.byTime[key] = list[1:]
		return list[0].Value
	}
	key.nth = d.Nth
	return p.replay[key]
}

// slack returns how much earlier than its recorded time a decision may be applied in a replay by
// time. Decisions about the effects of a crash need slack, because the crash itself may have moved.
func slack(k Kind) time.Duration {
	if catalogue[k].Moment == Crashing {
		return 10 * time.Second
	}
	return 0
}

// Made returns the decisions made so far. Passing them as Config.Replay reproduces the run.
func (p *Plan) Made() []Decision { return p.made }

// DropMade discards the decisions made so far. It does not affect later ones.
func (p *Plan) DropMade() { p.made = nil }

// Tally counts the outcomes of a kind's decisions.
type Tally struct {
	// Planned counts the decisions to inject the fault.
	Planned int64
	// Fired counts the faults that took effect.
	Fired int64
	// Void counts the faults without a target, for example because the node was down or no page was
	// dirty.
	Void int64
}

// Fired records that a planned fault took effect.
func (p *Plan) Fired(k Kind) { p.settle(k).Fired++ }

// Void records that a planned fault had no target.
func (p *Plan) Void(k Kind) { p.settle(k).Void++ }

// Settle calls Fired or Void.
func (p *Plan) Settle(k Kind, fired bool) {
	if fired {
		p.Fired(k)
	} else {
		p.Void(k)
	}
}

func (p *Plan) settle(k Kind) *Tally {
	t := &p.ledger[k]
	assert.That(t.Fired+t.Void < t.Planned, "a fault fires only if it was planned")
	return t
}

// Tally returns a kind's counters.
func (p *Plan) Tally(k Kind) Tally { return p.ledger[k] }

// Open returns the number of decisions that are neither fired nor void.
func (t Tally) Open() int64 { return t.Planned - t.Fired - t.Void }

// Set is a set of kinds.
type Set uint64

// This does not compile if there are more kinds than a Set has bits.
const _ = Set(1) << (Kinds - 1)

// Everything returns all kinds that are not optional.
func Everything() Set {
	var s Set
	for _, k := range All() {
		if !k.Describe().Optional {
			s = s.With(k)
		}
	}
	return s
}

// With returns the set with some kinds added.
func (s Set) With(kinds ...Kind) Set {
	for _, k := range kinds {
		s |= 1 << k
	}
	return s
}

// Without returns the set with some kinds removed.
func (s Set) Without(kinds ...Kind) Set {
	for _, k := range kinds {
		s &^= 1 << k
	}
	return s
}

// Has reports whether a kind is in the set.
func (s Set) Has(k Kind) bool { return s&(1<<k) != 0 }
