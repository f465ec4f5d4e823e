package explore

import (
	"slices"
	"time"

	"odradek/sim/campaign"
	"odradek/sim/chance"
)

// witnessesMax bounds the witnesses of a feature. Whether a second event does harm depends on the
// run's clients and settings, so one is too few.
const witnessesMax = 3

// Corpus holds the features that runs have reached, and the runs that reached them.
type Corpus struct {
	// Build identifies the code. A witness is valid only for the code that produced it.
	Build string `json:"build"`
	// Runs counts all runs, including those that reached nothing new.
	Runs uint64 `json:"runs"`
	// Features is in order of discovery.
	Features []*feature `json:"features"`
	// Stale holds the runs of an earlier build that have yet to be repeated.
	Stale []Recipe `json:"stale,omitempty"`
	// History is the coverage over time. The caller maintains it.
	History []Sample `json:"history,omitempty"`

	byName map[string]*feature
}

// Coverage counts features by class.
type Coverage struct {
	Transitions int `json:"transitions"`
	Pairs       int `json:"pairs"`
	States      int `json:"states"`
}

// Total returns the number of features.
func (c Coverage) Total() int { return c.Transitions + c.Pairs + c.States }

// Sample is the coverage after a total search time.
type Sample struct {
	Elapsed time.Duration `json:"elapsed"`
	Coverage
}

// feature is what the corpus knows about one campaign.Feature.
type feature struct {
	Class string `json:"class"`
	Name  string `json:"name"`
	// Hits counts the runs that reached the feature, and Branches those that branched from it.
	Hits     uint64 `json:"hits"`
	Branches uint64 `json:"branches,omitempty"`
	// Enumerated is the position in the feature's enumeration of second events; see nth.
	Enumerated uint64 `json:"enumerated,omitempty"`
	// Witnesses is not empty. Either all of them are in the fault phase, or none is.
	Witnesses []witness `json:"witnesses"`
}

// witness is a moment at which a run reached a feature.
type witness struct {
	campaign.Moment
	run *run
	// Run stands for run in a file; see Corpus.Save.
	Run int `json:"run"`
}

// run is a run that is a witness for some feature.
type run struct {
	Recipe
	// Effects names the second events that the run allows.
	Effects []string `json:"effects"`
}

// NewCorpus returns an empty corpus for a build.
func NewCorpus(build string) *Corpus { return &Corpus{Build: build, byName: map[string]*feature{}} }

// Coverage counts the features.
func (c *Corpus) Coverage() (counts Coverage) {
	for _, f := range c.Features {
		switch f.Class {
		case "transition":
			counts.Transitions++
		case "pair":
			counts.Pairs++
		default:
			counts.States++
		}
	}
	return counts
}

func (c *Corpus) add(r *run, reached []campaign.Feature, draw *chance.Stream) {
	for _, one := range reached {
		f := c.byName[one.Name]
		if f == nil {
			f = &feature{Class: one.Class, Name: one.Name}
			c.byName[f.Name], c.Features = f, append(c.Features, f)
		}
		f.Hits++
		f.offer(witness{Moment: one.Moment, run: r}, draw)
	}
}

// offer considers a new witness. Those in the fault phase are better, since only they can have a
// second event. A new witness otherwise replaces a random one, unless it is much more expensive to
// replay or has more branches, so that the witnesses keep changing but stay cheap.
func (f *feature) offer(w witness, draw *chance.Stream) {
	if len(f.Witnesses) > 0 && f.Witnesses[0].InFaults != w.InFaults {
		if !w.InFaults {
			return
		}
		f.Witnesses = nil
	}
	// A second branch of the same seed has the same clients and settings, so it adds no variety.
	i := slices.IndexFunc(f.Witnesses, func(old witness) bool { return old.run.Seed == w.run.Seed })
	if i < 0 && len(f.Witnesses) < witnessesMax {
		f.Witnesses = append(f.Witnesses, w)
		return
	}
	if i < 0 {
		i = int(draw.Below(witnessesMax))
	}
	if old := f.Witnesses[i]; w.Events <= 2*old.Events+cheapEvents &&
		len(w.run.Branches) <= max(1, len(old.run.Branches)) {
		f.Witnesses[i] = w
	}
}

// cheapEvents is the length of a prefix that costs little compared with the end of a run.
const cheapEvents = 30_000
