package model

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// timesMax limits the number of background events assumed between two responses.
const timesMax = 8

// search finds the states that are consistent with a response.
type search struct {
	x *Exchange
	// groups names the groups in which every background event is tried.
	groups []string
	// reached holds the possible states before x's response. consistent holds the states after it in
	// which the response is correct.
	reached, consistent stateSet
	// wrong describes the mismatch in the first state tried. instead is the state after the correct
	// response.
	wrong   string
	instead *Kafka
	// timed is the number of reached states that afterTime has expanded.
	timed int
	// certain is set if a consistent state really checked the response rather than accepting any.
	certain bool
}

// explain finds the states that explain the response with the fewest background events. States that
// accept any response do not end the search.
func (s *search) explain(states []*Kafka) {
	s.from(states)
	for range timesMax {
		if len(s.consistent.all) > 0 && (s.certain || s.wrong == "") {
			break
		}
		s.afterTime()
	}
	s.withOtherLogs()
}

// withOtherLogs tries unobserved log changes if nothing else explains the response.
func (s *search) withOtherLogs() {
	tried := 0
	for range timesMax {
		var next stateSet
		reached := s.reached.all
		for ; len(s.consistent.all) == 0 && tried < len(reached) &&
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

// most returns the limit on the states to try.
func (s *search) most() int {
	if len(s.groups) > 0 {
		return replayStatesMax
	}
	return statesMax
}

// from explores the given states and those reached by applying late requests in any order.
func (s *search) from(states []*Kafka) {
	at := len(s.reached.all)
	for _, k := range states {
		s.classify(k)
	}
	for ; at < len(s.reached.all) && !s.isCut(); at++ {
		k := s.reached.all[at]
		for i, x := range k.Late {
			if x != s.x && s.x != nil && !(mayMatter(x, s.x) && k.mayMatterToLogs(x, s.x) &&
				k.mayMatterToTransactions(x, s.x)) {
				continue // it can equally be applied later
			}
			next := copyOf(k)
			next.Late = slices.Delete(next.Late, i, i+1)
			ended := next.withLastEnded(x)
			if x == s.x {
				for _, one := range []*Kafka{next, ended, next.withMarkersOwed(x)} {
					if one != nil {
						one.do(x)
						s.classify(one)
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
					s.classify(again)
				}
				s.classify(next) // a request that changes nothing can be applied later
			}
			for _, other := range []*Kafka{young, ended} {
				if other != nil {
					other.do(x)
					s.classify(other)
				}
			}
			if entered := k.withOnlyEntered(x); entered != nil {
				s.classify(entered)
			}
		}
	}
}

// isCut reports whether the search has exceeded its state limit.
func (s *search) isCut() bool { return len(s.reached.all) > s.most() }

// classify adds a state to consistent if it answered x correctly, and to reached if it has not
// answered x. It drops a state with a mismatch.
func (s *search) classify(k *Kafka) {
	found := false
	for _, sentResponse := range k.Told {
		if sentResponse.Wrong != "" {
			if sentResponse.To == s.x && s.wrong == "" {
				s.wrong, s.instead = sentResponse.Wrong, k
				k.Told = slices.DeleteFunc(k.Told, func(t Told) bool { return t.Wrong != "" })
			}
			return
		}
		if sentResponse.To == s.x {
			found, s.certain = true, s.certain || !sentResponse.GaveUp
		}
	}
	if found {
		k.Told = slices.DeleteFunc(k.Told, func(t Told) bool { return t.To == s.x })
		s.consistent.add(k)
		return
	}
	s.reached.add(k)
}

// afterTime tries one more background event. It is used only if nothing else explains a response,
// because an unobserved event can equally happen later.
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

// Told records that the broker responded to a request.
type Told struct {
	To *Exchange
	// Wrong describes how the observed response differs from the expected one.
	Wrong string
	// GaveUp is as in Kafka.
	GaveUp bool
}

// later is Answer's result for a request that waits for other requests. The response is sent when
// they arrive.
type later struct{ kmsg.Response }

// do applies a request and responds to it, unless it waits.
func (k *Kafka) do(x *Exchange) {
	expected := k.Answer(x)
	if _, waits := expected.(later); !waits {
		k.respond(x, expected)
	}
}

// respond compares the expected response with the observed one and appends the outcome to Told. Any
// response is accepted for an API that is not modelled.
func (k *Kafka) respond(x *Exchange, expected kmsg.Response) {
	switch {
	case x.Silent, x.Seen != nil && expected == nil:
		k.Told = append(k.Told, Told{To: x})
	case x.Seen != nil:
		seen := x.Seen
		if k.Broker.Apache {
			expected.SetVersion(seen.GetVersion())
			expected, seen = sortedResponse(expected), sortedResponse(seen)
		}
		wrong := difference(expected, seen)
		if wrong == "" {
			wrong = k.Broken
		}
		k.Told = append(k.Told, Told{To: x, Wrong: wrong, GaveUp: k.GaveUp})
	}
	k.Broken, k.GaveUp = "", false
}

// drop removes a request from Late.
func (k *Kafka) drop(x *Exchange) {
	k.Late = slices.DeleteFunc(k.Late, func(late *Exchange) bool { return late == x })
}

// stateSet is a set of distinct states.
type stateSet = distinct[Kafka]

// distinct is a set of values, compared by digest.
type distinct[T any] struct {
	all []*T
	// digests holds the digests of all. It is nil until a second value is added.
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
