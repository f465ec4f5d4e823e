package model

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// What happens by itself, as the end of a session or of a transaction whose time is over, is taken
// to have happened only when an answer needs it. A later answer may prove that it had happened
// before: then the judge looks back, and goes through the last moments again with all that may have
// happened in the group, or to the transaction.

const (
	// pastMax is how many moments a judge can look back, or twice as many.
	pastMax = 1024
	// againMax is how many states are followed on the way from there.
	againMax = statesMax
)

// past is a moment that was judged, with the states before it.
type past struct {
	moment
	states []*Kafka
	// groups are those in which all was tried that may have happened. Transactional ids are among
	// them.
	groups []string
}

// remember notes what comes next.
func (j *Judge) remember(m moment) {
	if len(j.past) == 2*pastMax {
		j.past = slices.Delete(j.past, 0, pastMax)
	}
	j.past = append(j.past, past{moment: m, states: sameStates(j.states)})
}

// sameStates are states that can be judged without a change of the others. What a judge changes in
// place is not deep.
func sameStates(states []*Kafka) []*Kafka {
	same := make([]*Kafka, len(states))
	for i, k := range states {
		one := *k
		one.Late, one.Told = slices.Clone(k.Late), slices.Clone(k.Told)
		same[i] = &one
	}
	return same
}

// lookBack looks for an explanation of the last answer in what may have happened before. It reports
// whether there is one, or too much is possible to tell.
func (j *Judge) lookBack(x *Exchange) bool {
	names := j.groupsBehind(x)
	if j.lookBackInEach(names, x) {
		return true
	}
	ids := j.transactionsBehind(x)
	if len(ids) == 0 || !j.lookBackAt(union(names, ids), x, x) {
		return false
	}
	return j.goOnWith(x)
}

// lookBackInEach looks in each of the groups that the answer depends on, one after the other.
func (j *Judge) lookBackInEach(names []string, x *Exchange) bool {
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
	return j.goOnWith(x)
}

// goOnWith goes on with the states of the last moment that explain its answer.
func (j *Judge) goOnWith(x *Exchange) bool {
	states := eachExplained(sameStates(j.past[len(j.past)-1].states), x)
	if len(states) > 0 {
		j.states = states
	}
	return j.lost || len(states) > 0
}

// transactionsBehind are the transactional ids that an answer may depend on.
func (j *Judge) transactionsBehind(x *Exchange) []string {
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

// isBehind reports whether the answer to a request may depend on a group, or on what becomes of a
// transactional id, whichever has the name.
func isBehind(states []*Kafka, request kmsg.Request, name string) bool {
	return depends(request, name) || slices.ContainsFunc(states, func(k *Kafka) bool {
		t := k.transaction(name)
		return t != nil && k.isAboutTransaction(request, t)
	})
}

// groupsBehind are the groups that an answer depends on, also those that there may have been.
func (j *Judge) groupsBehind(x *Exchange) []string {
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

// lookBackAt looks further and further back for states that explain a part of the last answer, by
// what may have happened in some groups, and goes on with those.
func (j *Judge) lookBackAt(groups []string, x, part *Exchange) bool {
	last := len(j.past) - 1
	for back := 2; ; back *= 2 {
		from := max(last+1-back, 0)
		again, states := slices.Clone(j.past[from:]), j.past[from].states
		for i := 0; i < len(again)-1 && len(states) > 0 && !j.lost; i++ {
			again[i].states, again[i].groups = states, union(groups, again[i].groups)
			states = j.again(sameStates(states), again[i:])
		}
		if states = explaining(states, x, part); j.lost || len(states) > 0 {
			again[len(again)-1].states = states
			copy(j.past[from:], again)
			return true
		}
		if from == 0 {
			return false
		}
	}
}

// union are the names that are in one list or the other.
func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

// explaining are the states that explain a part of an answer.
func explaining(states []*Kafka, x, part *Exchange) (all []*Kafka) {
	for i, k := range sameStates(states) {
		for at := range k.Late {
			if k.Late[at] == x {
				k.Late[at] = part
			}
		}
		for at := range k.Told {
			if k.Told[at].To == x {
				k.Told[at].To = part
			}
		}
		if len(eachExplained([]*Kafka{k}, part)) > 0 {
			all = append(all, states[i])
		}
	}
	return all
}

// again takes states through the first of some moments, with all that may have happened in its
// groups until then. None is left if they do not explain it.
func (j *Judge) again(states []*Kafka, moments []past) []*Kafka {
	m, groups := moments[0].moment, moments[0].groups
	switch m.kind {
	case answered:
		if !slices.ContainsFunc(groups, func(g string) bool { return isBehind(states, m.x.Request, g) }) {
			next := eachExplained(sameStates(states), m.x)
			if len(next) == 0 || !topicsChanged(states[0], next[0], groups) {
				return next
			}
			end := *m.x // the change may have come as late as its answer
			end.Called, end.WallFrom = m.x.Returned, m.x.WallUntil
			states = allTimes(states, groups, &end)
		}
		s := search{x: m.x, groups: groups}
		s.from(states)
		for before := -1; before < len(s.reached.all) && !s.isCut(); {
			before = len(s.reached.all)
			s.afterTime()
		}
		s.withOtherLogs()
		j.lost = j.lost || s.isCut()
		return s.right.all
	case settled:
		states = lateAmidTimes(withMarkersFirst(states), groups, nextAnswered(moments))
	case restarted:
		states = allTimes(states, groups, nextAnswered(moments))
	}
	other := &Judge{states: states}
	_ = other.take(m)
	return other.states
}

// nextAnswered is the first exchange with an answer: it tells the time of the moments before it.
func nextAnswered(moments []past) *Exchange {
	return moments[slices.IndexFunc(moments, func(p past) bool { return p.kind == answered })].x
}

// lateAmidTimes adds what the states may have become before an exchange, if late requests are about
// some groups or transactions: those requests and what happens there by itself, in any order.
func lateAmidTimes(states []*Kafka, groups []string, next *Exchange) []*Kafka {
	isAbout := func(x *Exchange) bool {
		return slices.ContainsFunc(groups, func(g string) bool { return isBehind(states, x.Request, g) })
	}
	s := search{}
	s.from(states)
	for timed := 0; timed < len(s.reached.all) && !s.isCut(); timed++ {
		if k := s.reached.all[timed]; slices.ContainsFunc(k.Late, isAbout) {
			s.from(allTimes([]*Kafka{k}, groups, next))
		}
	}
	return s.reached.all
}

// topicsChanged reports whether, between two states, a topic was made, grown or deleted that one of
// some consumer groups reads or one of some transactions writes to. Then it matters whether a
// timeout came before that: a group's new epoch accounts for the topics as they are at the time,
// and end markers go to the partitions that are there at the time.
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

// withMarkersFirst adds the states in which a partition gets an end marker that is due before it
// gets the batch of a Produce without an answer. No offset has told in which order they came.
func withMarkersFirst(states []*Kafka) []*Kafka {
	set := stateSet{all: states}
	for i := 0; i < len(set.all) && len(set.all) <= againMax; i++ {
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

// eachExplained goes on with each state by itself, with as little that happened by itself as can
// be.
func eachExplained(states []*Kafka, x *Exchange) []*Kafka {
	var right stateSet
	for _, k := range states {
		s := search{x: x}
		s.explain([]*Kafka{k})
		for _, next := range s.right.all {
			right.add(next)
		}
	}
	return right.all
}

// allTimes adds what the states may have become by what happens in groups, or to transactions,
// before an exchange.
func allTimes(states []*Kafka, groups []string, next *Exchange) []*Kafka {
	before := *next
	before.Returned, before.WallUntil = next.Called, next.WallFrom
	set := stateSet{all: states}
	for i := 0; i < len(set.all) && len(set.all) <= againMax; i++ {
		for _, group := range groups {
			named := func(t *Transaction) bool { return t.ID == group }
			for _, k := range slices.Concat(set.all[i].timePassesIn(group, &before),
				set.all[i].transactionsPass(&before, named)) {
				set.add(k)
			}
		}
	}
	return set.all
}
