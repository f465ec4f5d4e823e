package model

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// timesMax is how many things may have happened by themselves, between two answers, that a client
// sees only by what comes of all.
const timesMax = 8

// search looks for the states in which an answer is right.
type search struct {
	x *Exchange
	// groups are those in which everything may have happened that can.
	groups []string
	// reached are the states that there may be before x is answered, right those behind it.
	reached, right stateSet
	// wrong says in what the answer is wrong in the first state that was tried; instead is what
	// follows it.
	wrong   string
	instead *Kafka
	// timed is how many of those reached have been looked at by afterTime.
	timed int
	// certain is set when a state that is right would not be so with any other answer.
	certain bool
}

// explain looks for the states that explain the answer, with as little that happened by itself as
// can be. Those that would explain any answer do not keep it from looking for others.
func (s *search) explain(states []*Kafka) {
	s.from(states)
	for range timesMax {
		if len(s.right.all) > 0 && (s.certain || s.wrong == "") {
			break
		}
		s.afterTime()
	}
	s.withOtherLogs()
}

// withOtherLogs tries what logs may have come to that no answer has shown, if nothing else explains
// this one.
func (s *search) withOtherLogs() {
	tried := 0
	for range timesMax {
		var next stateSet
		reached := s.reached.all
		for ; len(s.right.all) == 0 && tried < len(reached) &&
			len(reached)+len(next.all) <= s.most(); tried++ {
			for _, k := range reached[tried].otherLogs(s.x) {
				next.add(k)
			}
		}
		if len(next.all) == 0 {
			return
		}
		s.from(next.all)
	}
}

// most is how many states are tried.
func (s *search) most() int {
	if len(s.groups) > 0 {
		return againMax
	}
	return statesMax
}

// from tries what may have become of some states by now: with some of the late requests done, in
// any order.
func (s *search) from(states []*Kafka) {
	at := len(s.reached.all)
	for _, k := range states {
		s.take(k)
	}
	for ; at < len(s.reached.all) && !s.isCut(); at++ {
		k := s.reached.all[at]
		for i, x := range k.Late {
			if x != s.x && s.x != nil && !(mayMatter(x, s.x) && k.mayMatterToLogs(x, s.x) &&
				k.mayMatterToTransactions(x, s.x)) {
				continue // it may as well be done later
			}
			next := copyOf(k)
			next.Late = slices.Delete(next.Late, i, i+1)
			ended := next.withLastEnded(x)
			if x == s.x {
				for _, one := range []*Kafka{next, ended, next.withMarkersOwed(x)} {
					if one != nil {
						one.do(x)
						s.take(one)
					}
				}
				continue
			}
			before := digestOf(next)
			young := next.withYoungTargets(x)
			if next.do(x); digestOf(next) != before {
				if next.mayDoAgain(x) {
					again := copyOf(next)
					again.Late = append(again.Late, x)
					s.take(again)
				}
				s.take(next) // otherwise it may as well be done later
			}
			for _, other := range []*Kafka{young, ended} {
				if other != nil {
					other.do(x)
					s.take(other)
				}
			}
			if entered := k.withOnlyEntered(x); entered != nil {
				s.take(entered)
			}
		}
	}
}

// isCut reports whether too much is possible to try all of it.
func (s *search) isCut() bool { return len(s.reached.all) > s.most() }

// take sorts a state by what was told in it.
func (s *search) take(k *Kafka) {
	found := false
	for _, told := range k.Told {
		if told.Wrong != "" {
			if told.To == s.x && s.wrong == "" {
				s.wrong, s.instead = told.Wrong, k
				k.Told = slices.DeleteFunc(k.Told, func(t Told) bool { return t.Wrong != "" })
			}
			return
		}
		if told.To == s.x {
			found, s.certain = true, s.certain || !told.GaveUp
		}
	}
	if found {
		k.Told = slices.DeleteFunc(k.Told, func(t Told) bool { return t.To == s.x })
		s.right.add(k)
		return
	}
	s.reached.add(k)
}

// afterTime tries what may have happened by itself. It is asked for only if nothing else explains
// an answer: what nobody has seen may as well happen later.
func (s *search) afterTime() {
	var next stateSet
	reached := s.reached.all
	for ; s.timed < len(reached) && len(reached)+len(next.all) <= s.most(); s.timed++ {
		for _, k := range reached[s.timed].timePasses(s.x, s.groups) {
			next.add(k)
		}
	}
	s.from(next.all)
}

// Told is that a request was answered.
type Told struct {
	To *Exchange
	// Wrong says how the answer that came differs from the right one.
	Wrong string
	// GaveUp is as in Kafka.
	GaveUp bool
}

// later is what Answer returns for a request that waits for others. It is told when they have come.
type later struct{ kmsg.Response }

// do does a request.
func (k *Kafka) do(x *Exchange) {
	right := k.Answer(x)
	if _, waits := right.(later); !waits {
		k.tell(x, right)
	}
}

// tell answers a request. Of an API that the model does not know every answer is right.
func (k *Kafka) tell(x *Exchange, right kmsg.Response) {
	switch {
	case x.Silent, x.Seen != nil && right == nil:
		k.Told = append(k.Told, Told{To: x})
	case x.Seen != nil:
		seen := x.Seen
		if k.Broker.Apache {
			right.SetVersion(seen.GetVersion())
			right, seen = inOneOrder(right), inOneOrder(seen)
		}
		wrong := difference(right, seen)
		if wrong == "" {
			wrong = k.Broken
		}
		k.Told = append(k.Told, Told{To: x, Wrong: wrong, GaveUp: k.GaveUp})
	}
	k.Broken, k.GaveUp = "", false
}

// drop forgets a request that is under way.
func (k *Kafka) drop(x *Exchange) {
	k.Late = slices.DeleteFunc(k.Late, func(late *Exchange) bool { return late == x })
}

// stateSet has states of which no two are alike.
type stateSet = distinct[Kafka]

// distinct has values of which no two hold the same.
type distinct[T any] struct {
	all []*T
	// digests are those of all; nil as long as there was nothing to compare.
	digests map[digest]bool
}

func (s *distinct[T]) add(one *T) {
	if len(s.all) > 0 {
		if s.digests == nil {
			s.digests = map[digest]bool{}
			for _, known := range s.all {
				s.digests[digestOf(known)] = true
			}
		}
		d := digestOf(one)
		if s.digests[d] {
			return
		}
		s.digests[d] = true
	}
	s.all = append(s.all, one)
}
