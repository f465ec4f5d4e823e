package model

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The checker assumes a background event, such as a session or transaction timeout, only when a
// response requires it. A later response may prove that the event happened earlier. The checker
// then looks back: it replays the recent history, trying every possible background event in the
// affected group or transaction.

const (
	// pastMax is the minimum number of moments kept in the history. The history grows to twice that
	// before it is trimmed.
	pastMax = 1024
	// replayStatesMax limits the states tracked during a replay.
	replayStatesMax = statesMax
)

// past is an entry of the history: a checked moment (an event, see checker.go) and the possible
// states before it.
type past struct {
	moment
	states []*Kafka
	// groups names the groups and transactional IDs for which a replay has tried all background events
	// at this moment.
	groups []string
}

// remember adds a moment to the history before it is applied.
func (j *Checker) remember(m moment) {
	if len(j.past) == 2*pastMax {
		j.past = slices.Delete(j.past, 0, pastMax)
	}
	j.past = append(j.past, past{moment: m, states: shallowCopies(j.states)})
}

// shallowCopies returns copies of states that can be checked without affecting the originals. A
// shallow copy is enough, because the checker modifies only top-level fields and the slices Late
// and Delivered in place.
func shallowCopies(states []*Kafka) []*Kafka {
	same := make([]*Kafka, len(states))
	for i, k := range states {
		one := *k
		one.Late, one.Delivered = slices.Clone(k.Late), slices.Clone(k.Delivered)
		same[i] = &one
	}
	return same
}

// lookBack tries to explain the last response by earlier background events. It returns true if it
// succeeds, and also if there are too many states to decide.
func (j *Checker) lookBack(x *Exchange) bool {
	names := j.relatedGroups(x)
	if j.lookBackInEach(names, x) {
		return true
	}
	ids := j.relatedTransactions(x)
	if len(ids) == 0 || !j.lookBackAt(union(names, ids), x, x) {
		return false
	}
	return j.resume(x)
}

// lookBackInEach looks back for each named group in turn, checking only that group's part of the
// response.
func (j *Checker) lookBackInEach(names []string, x *Exchange) bool {
	var groups []string
	for _, name := range names {
		part := x
		if len(names) > 1 {
			one := *x
			part, one.Only = &one, name
		}
		if len(explaining(j.past[len(j.past)-1].states, x, part)) > 0 {
			continue
		}
		if groups = append(groups, name); !j.lookBackAt(groups, x, part) {
			return false
		}
	}
	return j.resume(x)
}

// resume checks x's response again, against the states before the last moment, which a replay may
// have replaced. The states consistent with the response become the checker's states. resume
// returns true if there is such a state, and also if there are too many states to decide.
func (j *Checker) resume(x *Exchange) bool {
	states := eachExplained(shallowCopies(j.past[len(j.past)-1].states), x)
	if len(states) > 0 {
		j.states = states
	}
	return j.lost || len(states) > 0
}

// relatedTransactions returns the transactional IDs that a response may depend on.
func (j *Checker) relatedTransactions(x *Exchange) []string {
	var ids []string
	for _, p := range j.past {
		for _, k := range p.states {
			for _, t := range k.Transactions {
				if !slices.Contains(ids, t.ID) && k.isAboutTransaction(x.Request, t) {
					ids = append(ids, t.ID)
				}
			}
		}
	}
	return ids
}

// isAffected reports whether a request's response may depend on the group or transactional ID with
// the given name.
func isAffected(states []*Kafka, request kmsg.Request, name string) bool {
	return depends(request, name) || slices.ContainsFunc(states, func(k *Kafka) bool {
		t := k.transaction(name)
		return t != nil && k.isAboutTransaction(request, t)
	})
}

// relatedGroups returns the groups that a response depends on, including those of past states.
func (j *Checker) relatedGroups(x *Exchange) []string {
	var names []string
	for _, p := range j.past {
		for _, k := range p.states {
			for _, name := range k.groupNames() {
				if !slices.Contains(names, name) && depends(x.Request, name) {
					names = append(names, name)
				}
			}
		}
	}
	return names
}

// lookBackAt replays increasingly long suffixes of the history, trying background events in the
// given groups, until some states are consistent with the last response. part is x, possibly
// restricted to one group. On success, the replayed history replaces the original.
func (j *Checker) lookBackAt(groups []string, x, part *Exchange) bool {
	last := len(j.past) - 1
	for back := 2; ; back *= 2 {
		from := max(last+1-back, 0)
		replayed, states := slices.Clone(j.past[from:]), j.past[from].states
		for i := 0; i < len(replayed)-1 && len(states) > 0 && !j.lost; i++ {
			replayed[i].states, replayed[i].groups = states, union(groups, replayed[i].groups)
			states = j.replay(shallowCopies(states), replayed[i:])
		}
		if states = explaining(states, x, part); j.lost || len(states) > 0 {
			replayed[len(replayed)-1].states = states
			copy(j.past[from:], replayed)
			return true
		}
		if from == 0 {
			return false
		}
	}
}

// union returns the sorted union of a and b.
func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

// explaining returns the states that are consistent with x's response. It checks part, which is x
// or a copy of x that is restricted to one group.
func explaining(states []*Kafka, x, part *Exchange) (all []*Kafka) {
	for i, k := range shallowCopies(states) {
		for at := range k.Late {
			if k.Late[at] == x {
				k.Late[at] = part
			}
		}
		for at := range k.Delivered {
			if k.Delivered[at].To == x {
				k.Delivered[at].To = part
			}
		}
		if len(eachExplained([]*Kafka{k}, part)) > 0 {
			all = append(all, states[i])
		}
	}
	return all
}

// replay advances states through moments[0], trying every background event in its groups. It
// returns no states if none is consistent with the moment.
func (j *Checker) replay(states []*Kafka, moments []past) []*Kafka {
	m, groups := moments[0].moment, moments[0].groups
	switch m.kind {
	case responded:
		if !slices.ContainsFunc(groups,
			func(g string) bool { return isAffected(states, m.x.Request, g) }) {
			next := eachExplained(shallowCopies(states), m.x)
			if len(next) == 0 || !topicsChanged(states[0], next[0], groups) {
				return next
			}
			// The request changed the topics, possibly as late as its response. Try the background events
			// that may have happened up to that time.
			end := *m.x
			end.Called, end.WallFrom = m.x.Returned, m.x.WallUntil
			states = withBackgroundEvents(states, groups, &end)
		}
		s := search{x: m.x, groups: groups}
		s.from(states)
		for before := -1; before < len(s.reached.all) && !s.overLimit(); {
			before = len(s.reached.all)
			s.tryBackgroundEvent()
		}
		s.withOtherLogs()
		j.lost = j.lost || s.overLimit()
		return s.consistent.all
	case settled:
		states = interleaveLate(withMarkersFirst(states), groups, nextResponded(moments))
	case restarted:
		states = withBackgroundEvents(states, groups, nextResponded(moments))
	}
	other := &Checker{states: states}
	_ = other.apply(m)
	return other.states
}

// nextResponded returns the first exchange in moments that has a response. Its timestamps serve as
// an upper bound on the time of the moments before it.
func nextResponded(moments []past) *Exchange {
	return moments[slices.IndexFunc(moments, func(p past) bool { return p.kind == responded })].x
}

// interleaveLate adds the states that can be reached, before the exchange next, by interleaving
// background events with late requests (those sent but not yet applied). It tries background events
// only in states that have a late request about the given groups or transactions.
func interleaveLate(states []*Kafka, groups []string, next *Exchange) []*Kafka {
	isAbout := func(x *Exchange) bool {
		return slices.ContainsFunc(groups,
			func(g string) bool { return isAffected(states, x.Request, g) })
	}
	s := search{}
	s.from(states)
	for timed := 0; timed < len(s.reached.all) && !s.overLimit(); timed++ {
		if k := s.reached.all[timed]; slices.ContainsFunc(k.Late, isAbout) {
			s.from(withBackgroundEvents([]*Kafka{k}, groups, next))
		}
	}
	return s.reached.all
}

// topicsChanged reports whether a topic used by the named consumer groups or transactions was
// created, grown or deleted between two states. If so, it matters whether a timeout came first: a
// group's new epoch reflects the topics at that time, and transaction markers go to the partitions
// that exist then.
func topicsChanged(before, after *Kafka, names []string) bool {
	var topics []string
	for _, name := range names {
		if g := before.group(name); g != nil && g.Consumers != nil {
			for _, m := range g.Consumers.Members {
				topics = append(topics, m.Topics...)
			}
		}
		if t := before.transaction(name); t != nil {
			for _, p := range t.Partitions {
				topics = append(topics, p.Topic)
			}
		}
	}
	return !slices.Equal(before.topicsOf(topics), after.topicsOf(topics))
}

// withMarkersFirst adds the states in which a pending transaction marker is written before the
// batch of an unanswered Produce. Either order is possible until the client observes the offset of
// the marker or of the batch.
func withMarkersFirst(states []*Kafka) []*Kafka {
	set := stateSet{all: states}
	for i := 0; i < len(set.all) && len(set.all) <= replayStatesMax; i++ {
		k := set.all[i]
		for _, x := range k.Late {
			if _, writes := x.Request.(*kmsg.ProduceRequest); !writes {
				continue
			}
			for at, p := range k.partitionsIn(x.Request) {
				if len(p.Log.Ending) > 0 {
					next := copyOf(k)
					next.partitionsIn(x.Request)[at].Log.writeNext()
					set.add(next)
				}
			}
		}
	}
	return set.all
}

// eachExplained checks x's response against each state separately, assuming as few background
// events as possible, and returns the resulting consistent states.
func eachExplained(states []*Kafka, x *Exchange) []*Kafka {
	var consistent stateSet
	for _, k := range states {
		s := search{x: x}
		s.explain([]*Kafka{k})
		for _, next := range s.consistent.all {
			consistent.add(next)
		}
	}
	return consistent.all
}

// withBackgroundEvents adds the states that background events in the given groups or transactions
// can produce before the exchange next is sent.
func withBackgroundEvents(states []*Kafka, groups []string, next *Exchange) []*Kafka {
	before := *next
	before.Returned, before.WallUntil = next.Called, next.WallFrom
	set := stateSet{all: states}
	for i := 0; i < len(set.all) && len(set.all) <= replayStatesMax; i++ {
		for _, group := range groups {
			named := func(t *Transaction) bool { return t.ID == group }
			for _, k := range slices.Concat(set.all[i].groupBackgroundStates(group, &before),
				set.all[i].transactionBackgroundStates(&before, named)) {
				set.add(k)
			}
		}
	}
	return set.all
}
