package model

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// backgroundEventsMax limits the number of background events assumed between two responses.
const backgroundEventsMax = 8

// search finds the states that are consistent with a response.
type search struct {
	x *Exchange
	// groups names the groups in which every background event is tried.
	groups []string
	// reached holds the possible states before x's response. consistent holds the states after it in
	// which the response is correct.
	reached, consistent stateSet
	// mismatch describes the mismatch in the first state tried. fallback is that state after the
	// correct response; the checker continues from it if no state is consistent.
	mismatch string
	fallback *Kafka
	// expanded is the number of reached states that tryBackgroundEvent has expanded.
	expanded int
	// certain is set if some consistent state has actually checked the response. A state that no
	// longer tracks the request's group accepts any response, and does not count.
	certain bool
}

// explain finds the states that are consistent with the response, using the fewest background
// events. A state that accepts the response unchecked does not end the search.
func (s *search) explain(states []*Kafka) {
	s.from(states)
	for range backgroundEventsMax {
		if len(s.consistent.all) > 0 && (s.certain || s.mismatch == "") {
			break
		}
		s.tryBackgroundEvent()
	}
	s.withOtherLogs()
}

// withOtherLogs tries unobserved log changes, such as retention or a new leader epoch, if nothing
// else explains the response.
func (s *search) withOtherLogs() {
	tried := 0
	for range backgroundEventsMax {
		var next stateSet
		reached := s.reached.all
		for ; len(s.consistent.all) == 0 && tried < len(reached) &&
			len(reached)+len(next.all) <= s.limit(); tried++ {
			for _, k := range reached[tried].unobservedLogStates(s.x) {
				next.add(k)
			}
		}
		if len(next.all) == 0 {
			return
		}
		s.from(next.all)
	}
}

// limit returns the limit on the states to try.
func (s *search) limit() int {
	if len(s.groups) > 0 {
		return replayStatesMax
	}
	return statesMax
}

// from explores the given states, and the states reached from them by applying late requests (those
// sent but not yet applied, see Kafka.Late) in any order.
func (s *search) from(states []*Kafka) {
	at := len(s.reached.all)
	for _, k := range states {
		s.classify(k)
	}
	for ; at < len(s.reached.all) && !s.overLimit(); at++ {
		k := s.reached.all[at]
		for i, x := range k.Late {
			if x != s.x && s.x != nil && !(mayMatter(x, s.x) && k.mayMatterToLogs(x, s.x) &&
				k.mayMatterToTransactions(x, s.x)) {
				continue // x does not affect this response, so it can be applied later
			}
			next := copyOf(k)
			next.Late = slices.Delete(next.Late, i, i+1)
			ended := next.withLastCompleted(x)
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
			young := next.withIntervalRunning(x)
			if next.do(x); digestOf(next) != before {
				if next.mayDoAgain(x) {
					again := copyOf(next)
					again.Late = append(again.Late, x)
					s.classify(again)
				}
				s.classify(next) // if x had no effect, k, where x is still late, covers this case
			}
			for _, other := range []*Kafka{young, ended} {
				if other != nil {
					other.do(x)
					s.classify(other)
				}
			}
			if entered := k.withOnlyPartitionsAdded(x); entered != nil {
				s.classify(entered)
			}
		}
	}
}

// overLimit reports whether the search has exceeded its state limit.
func (s *search) overLimit() bool { return len(s.reached.all) > s.limit() }

// classify adds a state to s.consistent if it has produced the observed response to s.x, and to
// s.reached if it has not responded to s.x yet. A state with a mismatch is dropped.
func (s *search) classify(k *Kafka) {
	found := false
	for _, sentResponse := range k.Delivered {
		if sentResponse.Wrong != "" {
			if sentResponse.To == s.x && s.mismatch == "" {
				s.mismatch, s.fallback = sentResponse.Wrong, k
				k.Delivered = slices.DeleteFunc(k.Delivered, func(t Delivered) bool { return t.Wrong != "" })
			}
			return
		}
		if sentResponse.To == s.x {
			found, s.certain = true, s.certain || !sentResponse.GaveUp
		}
	}
	if found {
		k.Delivered = slices.DeleteFunc(k.Delivered, func(t Delivered) bool { return t.To == s.x })
		s.consistent.add(k)
		return
	}
	s.reached.add(k)
}

// tryBackgroundEvent expands the reached states by one more background event. explain calls it only
// if the states reached so far do not explain the response. An event that no response has revealed
// yet need not be tried, because it can be assumed later.
func (s *search) tryBackgroundEvent() {
	var next stateSet
	reached := s.reached.all
	for ; s.expanded < len(reached) && len(reached)+len(next.all) <= s.limit(); s.expanded++ {
		for _, k := range reached[s.expanded].backgroundStates(s.x, s.groups) {
			next.add(k)
		}
	}
	s.from(next.all)
}

// Delivered records that the broker responded to a request.
type Delivered struct {
	To *Exchange
	// Wrong describes how the observed response differs from the expected one.
	Wrong string
	// GaveUp is the value of Kafka.GaveUp for this response.
	GaveUp bool
}

// deferredResponse is Respond's result for a request that waits for other requests, such as
// JoinGroup. The response is sent when those requests arrive.
type deferredResponse struct{ kmsg.Response }

// do applies a request and responds to it, unless it waits.
func (k *Kafka) do(x *Exchange) {
	expected := k.Respond(x)
	if _, waits := expected.(deferredResponse); !waits {
		k.respond(x, expected)
	}
}

// respond compares the expected response with the observed one and appends the outcome to
// Delivered. Any response is accepted for an API that is not modelled.
func (k *Kafka) respond(x *Exchange, expected kmsg.Response) {
	switch {
	case x.Silent, x.Seen != nil && expected == nil:
		k.Delivered = append(k.Delivered, Delivered{To: x})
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
		k.Delivered = append(k.Delivered, Delivered{To: x, Wrong: wrong, GaveUp: k.GaveUp})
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
	// digests holds the digest of each value in the field all. It is nil until a second value is
	// added.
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
