package harness

import (
	"time"

	"odradek/core/kafka"
	"odradek/sim/chance"
)

// samplingWindow is the time within which a sampler takes at most one occurrence of a name.
const samplingWindow = 1500 * time.Millisecond

// sampler selects occurrences of named things, such as requests or events, so that rare names are
// selected nearly as often as frequent ones. A run concentrates on some of the names.
type sampler struct {
	seed uint64
	// The run targets one name in targetedOneIn.
	targetedOneIn uint64
	names         map[string]*occurrences
}

// occurrences counts those of one name.
type occurrences struct {
	hash, count uint64
	// next is the start of the first window from which none has been taken.
	next kafka.Instant
}

func newSampler(seed uint64, purpose string, targetedOneIn uint64) sampler {
	return sampler{seed: chance.Combine(seed, chance.Text(purpose)), targetedOneIn: targetedOneIn,
		names: map[string]*occurrences{}}
}

// takes counts an occurrence and reports whether it is selected. It skips half of them, so that it
// does not always take the first of a burst.
func (s *sampler) takes(name string, now kafka.Instant) bool {
	seen := s.names[name]
	if seen == nil {
		seen = &occurrences{hash: chance.Combine(s.seed, chance.Text(name))}
		s.names[name] = seen
	}
	if seen.hash%s.targetedOneIn != 0 || now < seen.next {
		return false
	}
	seen.count++
	if chance.Combine(seen.hash, seen.count)%2 == 0 {
		return false
	}
	phase := (uint64(now) + seen.hash>>1) % uint64(samplingWindow)
	seen.next = now.Plus(samplingWindow - time.Duration(phase))
	return true
}

// drawReaction returns a delay of up to 16 ms, in which every order of magnitude is equally likely.
func drawReaction(pick *chance.Stream) time.Duration {
	return time.Duration(pick.Below(1<<pick.Below(15))) * time.Microsecond
}
