package crashimage

import (
	"odradek/sim/chance"
	"odradek/sim/disk"
)

// Density is how many steps get an image.
type Density uint8

const (
	// Sparse adds about a tenth to the CPU time of a run.
	Sparse Density = iota
	// Dense has no budget, and spends most of a run's CPU time on images.
	Dense
	// Every checks every step. It is for short tests.
	Every
)

// situation is a class of steps that are likely to have the same bugs.
type situation struct {
	verb   disk.Verb
	moment disk.Moment
	// file is the kind of file, and task the first word of the calling task's name, if known.
	file, task string
	phase      phase
	// full is set while the disk is full.
	full bool
}

// routineOdds thins out the situations that are less likely to show anything new.
const routineOdds = 5

// odds returns n if the situation's first occurrence gets an image in one Dense run in n.
func (s situation) odds() uint64 {
	odds := uint64(1)
	if s.phase != serving { // every image runs a startup of its own
		odds *= routineOdds
	}
	// What a crash can leave at these steps, it can mostly also leave during the following sync.
	if s.moment == disk.Before || s.verb == disk.Write || s.verb == disk.Create {
		odds *= routineOdds
	}
	return odds
}

// phase is the part of a node's life in which a step occurs.
type phase uint8

const (
	formatting phase = iota
	restarting
	serving
)

// The cost of an image is counted in units of work, because real time would make the choice of
// images irreproducible. A unit is about 1 µs where an event of a campaign run takes 10 µs.
const (
	shardWork = 750
	logWork   = 30
	eventWork = 9
	pageWork  = 2
	batchWork = 2
	// A Sparse run starts with initialCredit, and earns creditPercent units per 100 of its events.
	creditPercent = 75
	initialCredit = 5000
	// ampleCredit is the credit from which Sparse samples as Dense does.
	ampleCredit = 300_000
)

// A situation is rare if it does not occur in the first commonSteps steps of a run.
const commonSteps = 5000

// sampler chooses the steps that get an image. The probability for the nth occurrence of a
// situation is proportional to 1/n.
type sampler struct {
	density Density
	draw    chance.Stream
	seen    map[situation]uint64
	steps   uint64
	spent   int64
}

func newSampler(seed uint64, density Density) sampler {
	return sampler{density: density, draw: chance.New(seed, "crash image steps"),
		seen: map[situation]uint64{}}
}

// chooses reports whether to take an image. events is the length of the run so far.
func (s *sampler) chooses(at situation, events uint64) bool {
	if s.density == Every {
		return true
	}
	s.steps++
	s.seen[at]++
	if !s.draw.OneIn(s.seen[at] * at.odds()) {
		return false
	}
	if s.density == Dense {
		return true
	}
	credit := initialCredit + int64(events)*creditPercent/100 - s.spent
	if s.seen[at] == 1 && s.steps > commonSteps && at.odds() == 1 {
		return credit > 0
	}
	// The probability grows with the credit. A fixed threshold would spend all of it on the first
	// steps of each burst, such as a startup.
	return int64(s.draw.Below(ampleCredit)) < credit
}

func (s *sampler) spend(work int64) { s.spent += work }
