package explore

import (
	"slices"
	"time"

	"odradek/sim"
	"odradek/sim/chance"
)

const (
	// At least one run in freshOneIn starts from a new seed, because no branch changes a run's
	// configuration. About half of the others do so too after warmupRuns runs per target.
	freshOneIn = 6
	warmupRuns = 10
	// depthMax bounds the branches of one run.
	depthMax = 6
	// One branch in reseedOneIn has no second event, and one in noisyOneIn keeps the random faults
	// after its second event.
	reseedOneIn = 8
	noisyOneIn  = 3
	// Clients continue for followMin to followMax after a second event has ended.
	followMin = 400 * time.Millisecond
	followMax = 1500 * time.Millisecond
	// freshSeedsMax keeps the seeds of findings short.
	freshSeedsMax = 1_000_000_000
)

// Options configures an Explorer.
type Options struct {
	// Seed determines the explorer's choices.
	Seed uint64
	// Targets are the kinds of runs to explore. The corpus keeps its runs of other kinds, unused.
	Targets []Target
	// Corpus is what earlier searches have reached. If nil, the explorer starts with an empty one.
	Corpus *Corpus
}

// Explorer chooses runs. It is not safe for concurrent use.
type Explorer struct {
	corpus     *Corpus
	targets    []Target
	candidates []candidate
	draw       chance.Stream
	// fresh counts the new seeds. They go to the targets in turn.
	fresh int
	// repeating holds the IDs of the stale runs in progress. They stay in the corpus until their
	// outcomes are added, because a search may end first.
	repeating map[string]bool
}

// New creates an explorer. There must be at least one target.
func New(o Options) *Explorer {
	if o.Corpus == nil {
		o.Corpus = NewCorpus("")
	}
	// A search that continues a corpus must not repeat the seeds that built it.
	draw := chance.New(chance.Combine(o.Seed, o.Corpus.Runs), "explore")
	return &Explorer{corpus: o.Corpus, targets: o.Targets, candidates: candidates(), draw: draw,
		repeating: map[string]bool{}}
}

// Next returns a run to execute. It may be called again before that run's outcome is added.
func (e *Explorer) Next() Recipe {
	if e.draw.OneIn(2) {
		for _, r := range e.corpus.Stale {
			if e.wants(&r) && !e.repeating[r.ID()] {
				e.repeating[r.ID()] = true
				return r
			}
		}
	}
	if !e.needsSeed() {
		if f := e.pickFeature(); f != nil {
			return e.branchFrom(f)
		}
	}
	target := e.targets[e.fresh%len(e.targets)]
	e.fresh++
	return Recipe{Seed: e.draw.Below(freshSeedsMax), Nodes: target.Nodes, Workload: target.Workload}
}

// needsSeed decides whether the next run is a new seed. Most early runs are: until many seeds have
// run, another one reaches more than a branch does, and every feature appears to be rare.
func (e *Explorer) needsSeed() bool {
	warmup := warmupRuns * uint64(len(e.targets))
	return e.draw.Below(warmup+e.corpus.Runs) < warmup || e.draw.OneIn(freshOneIn)
}

// Add records the outcome of a run. A run that did not pass is not branched from, because its
// branches would mostly repeat its failure.
func (e *Explorer) Add(r Recipe, o Outcome) {
	if id := r.ID(); e.repeating[id] {
		delete(e.repeating, id)
		e.corpus.Stale = slices.DeleteFunc(e.corpus.Stale,
			func(stale Recipe) bool { return stale.Seed == r.Seed && stale.ID() == id })
	}
	if e.corpus.Runs++; o.Passed() {
		e.corpus.add(&run{Recipe: r, Effects: o.Effects}, o.Features, &e.draw)
	}
}

func (e *Explorer) wants(r *Recipe) bool {
	return slices.Contains(e.targets, Target{r.Workload, r.Nodes})
}

// usable reports whether the explorer may branch from a witness.
func (e *Explorer) usable(w witness) bool {
	return len(w.run.Branches) < depthMax && e.wants(&w.run.Recipe)
}

// pickFeature chooses a class, and then one of its features by weight. Otherwise the numerous pairs
// and states would crowd out the transitions. It returns nil if no feature is usable.
func (e *Explorer) pickFeature() (picked *feature) {
	class := [...]string{"transition", "transition", "pair", "state"}[e.draw.Below(4)]
	var total uint64
	for _, f := range e.corpus.Features {
		if f.Class != class || !slices.ContainsFunc(f.Witnesses, e.usable) {
			continue
		}
		weight := f.weight()
		if total += weight; e.draw.Below(total) < weight {
			picked = f
		}
	}
	return picked
}

// weight favours the features that few runs reach and that few runs have branched from. Over time,
// each gets a share of the branches that is inversely proportional to the square root of its Hits
// and of the cost of a branch, which grows with the number of nodes and the length of the prefix.
func (f *feature) weight() uint64 {
	w := f.Witnesses[0]
	cost := uint64(w.run.Nodes) + w.Events/cheapEvents
	weight := 1 + (1<<40)/((f.Hits+1)*(f.Branches+4)*cost)
	if !w.InFaults {
		// A scenario's checks assume that no other fault occurs, so such a branch can only reseed.
		return 1 + weight/16
	}
	return weight
}

// branchFrom returns a run that reaches a feature and then diverges.
func (e *Explorer) branchFrom(f *feature) Recipe {
	usable := slices.DeleteFunc(slices.Clone(f.Witnesses),
		func(w witness) bool { return !e.usable(w) })
	w := usable[e.draw.Below(uint64(len(usable)))]
	f.Branches++
	b := sim.Branch{At: w.At, Seed: e.draw.Below(freshSeedsMax)}
	if w.InFaults {
		b.Follow = e.draw.Between(followMin, followMax)
		if !e.draw.OneIn(reseedOneIn) {
			b.Event = e.nextEvent(f, w)
		}
		if b.Event != nil {
			b.Follow += b.Event.Lasts
			b.Quiet = !e.draw.OneIn(noisyOneIn)
		}
	}
	r := w.run.Recipe
	r.Branches = append(slices.Clone(r.Branches), b)
	return r
}

// nextEvent advances a feature's enumeration to the next second event that the witness's run
// allows. It returns nil if the run allows none.
func (e *Explorer) nextEvent(f *feature, w witness) *sim.SecondEvent {
	for range e.candidates {
		c := nth(e.candidates, f.Name, f.Enumerated)
		if f.Enumerated++; slices.Contains(w.run.Effects, c.effect) {
			return &sim.SecondEvent{After: w.Transition, Node: w.Node, Effect: c.effect, Step: c.step,
				Lasts: drawDuration(&e.draw)}
		}
	}
	return nil
}
