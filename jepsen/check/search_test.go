package check

import (
	"strings"
	"testing"

	"odradek/core/kafka"
	"odradek/dev/testkit/suite"

	"pgregory.net/rapid"
)

// disagreements returns the messages of a verdict's SecondOpinion violations.
func disagreements(verdict Verdict) (all []string) {
	for _, v := range verdict.Violations {
		if v.Check == SecondOpinion {
			all = append(all, v.Sentence)
		}
	}
	return all
}

// searchable generates a random history. If mutated is set, the history may be illegal.
func searchable(c chooser, mutated bool) *History {
	s := defaultSettings()
	s.operations, s.processes = 5+c.choose(25), 3
	s.noCrashes = c.choose(2) == 0
	h := legalHistory(c, s)
	for range c.choose(4) {
		if mutated {
			mutate(c, h)
		}
	}
	return h
}

// checkAgreement runs RunSearched, and fails the test if the search and the checks disagree or a
// legal history does not pass.
func checkAgreement(t rapid.TB, h *History, windowMin int, legal bool) (Verdict, Searched) {
	t.Helper()
	verdict, searched := RunSearched(h, Search{windowMin: windowMin})
	if all := disagreements(verdict); len(all) > 0 {
		t.Fatalf("windows of %d: %v\n%v\n%s", windowMin, all, verdict, formatHistory(h))
	}
	if legal && verdict.Result != Pass {
		t.Fatalf("%v\n%s", verdict, formatHistory(h))
	}
	return verdict, searched
}

// For any window size, the search accepts the histories that pass the checks, and rejects those in
// which the order of offsets contradicts real time.
func TestSearchAgrees(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := rapidChooser{t}
		checkAgreement(t, searchable(c, c.choose(2) == 0), 1+c.choose(20), false)
	})
	histories := suite.Size(300, 2000)
	windows, doubtful, failed := 0, 0, 0
	for seed := range uint64(histories) {
		c := newSeeded(seed)
		mutated := seed%2 == 0
		h := searchable(c, mutated)
		verdict, searched := checkAgreement(t, h, 1+c.choose(20), !mutated)
		windows += searched.Windows
		if verdict.Result == Fail {
			failed++
		}
		for _, w := range views(h)[0].windows(8) {
			if w.fits() {
				doubtful += w.unseen
			}
		}
	}
	if windows < histories || doubtful < histories/20 || failed < histories/10 {
		t.Errorf("%d windows, %d batches that nobody saw and %d failures in %d histories: "+
			"the test sees too little", windows, doubtful, failed, histories)
	}
}

// invertedHistory returns a history whose only flaw is that an append completed before one at a
// lower offset began.
func invertedHistory() *History {
	produce := func(id int, call, ret Event, base kafka.Offset) Produce {
		return Produce{Operation: Operation{ID: id, Process: id, Call: call, Return: ret, Outcome: OK},
			Records: []Hash{Hash(id)}, Acks: AcksAll, Base: base, Sends: 1,
			ProducerID: kafka.NoProducerID}
	}
	return &History{
		Produces: []Produce{produce(1, 1, 2, 1), produce(2, 3, 4, 0)},
		Scans: []Scan{{Operation: Operation{ID: 3, Process: 3, Call: 5, Return: 6, Outcome: OK},
			End: 2, Records: []Record{{0, 2}, {1, 1}}}},
	}
}

// blindChecks returns a check that never fails.
func blindChecks() []Check {
	return []Check{{"blind", "Nothing is ever wrong.", func(*view) []finding { return nil }}}
}

// The search exposes a faulty checker: both one that misses a violation and one that reports a
// false violation.
func TestSearchFindsABrokenChecker(t *testing.T) {
	for _, windowMin := range []int{1, 10} {
		verdict, _ := Search{windowMin: windowMin}.run(views(invertedHistory()), blindChecks())
		all := disagreements(verdict)
		if verdict.Result != Fail || len(all) == 0 || !strings.Contains(all[0], "no check failed") {
			t.Errorf("windows of %d, a blind sweep: %v", windowMin, verdict)
		}
	}
	suspicious := []Check{{"suspicious", "Everything is.", func(v *view) []finding {
		v.inverted = true
		return []finding{found(nil, "I do not like it")}
	}}}
	verdict, _ := Search{}.run(views(manyAppends(40)), suspicious)
	all := disagreements(verdict)
	if len(all) != 1 || !strings.Contains(all[0], "the search found a linearization") {
		t.Errorf("a suspicious sweep: %v", verdict)
	}
	if verdict, _ := RunSearched(invertedHistory(), Search{}); len(disagreements(verdict)) > 0 {
		t.Errorf("they agree that it is wrong: %v", verdict)
	}
}

// A search with too many steps makes the verdict Undecided. This one would take minutes: it has
// hundreds of groups of 14 concurrent reads, followed by an end offset that no order explains.
func TestSearchEndsAtItsStepLimit(t *testing.T) {
	h := new(History)
	list := func(call, ret Event, end kafka.Offset) {
		h.Lists = append(h.Lists, ListOffsets{Offset: end, Operation: Operation{
			ID: len(h.Lists), Process: len(h.Lists), Call: call, Return: ret, Outcome: OK}})
	}
	const groups, wide = 300, windowOpenMax - 1
	for i := range Event(groups) {
		for j := range Event(wide) {
			list(100*i+j+1, 100*i+j+50, 0)
		}
	}
	list(100*groups+1, 100*groups+2, 99)
	verdict, searched := Search{windowMin: windowOperationsMax, stepsMax: 100_000}.run(
		views(h), blindChecks())
	if verdict.Result != Undecided || searched.Windows != 1 ||
		!strings.Contains(verdict.Open[0], "too many steps") {
		t.Errorf("%v, %+v", verdict, searched)
	}
}

// Windows that are too concurrent or exceed OperationsMax are skipped and counted.
func TestSearchIsBounded(t *testing.T) {
	wide := new(History)
	for i := range windowOpenMax + 1 {
		o := Operation{ID: i, Process: i, Call: Event(i + 1), Return: Event(100 + i), Outcome: OK}
		wide.Lists = append(wide.Lists, ListOffsets{Operation: o})
	}
	verdict, searched := RunSearched(wide, Search{})
	if verdict.Result != Pass || searched != (Searched{Wide: 1}) {
		t.Errorf("too wide: %v, %+v", verdict, searched)
	}
	h := manyAppends(1000)
	_, whole := RunSearched(h, Search{})
	_, part := RunSearched(h, Search{Seed: 3, OperationsMax: 400})
	if whole.Windows < 5 || whole.Left != 0 || part.Left+part.Windows != whole.Windows ||
		part.Operations > 400 || part.Windows == 0 {
		t.Errorf("all: %+v, some: %+v", whole, part)
	}
	if _, again := RunSearched(h, Search{Seed: 3, OperationsMax: 400}); again != part {
		t.Errorf("the same seed chose %+v, then %+v", part, again)
	}
}

func BenchmarkSearch(b *testing.B) {
	h := manyAppends(2000)
	for b.Loop() {
		RunSearched(h, Search{})
	}
}
