package streamstest_test

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/sim/testbed"
)

// The model files test the guarantee of package streams: with default settings, an application's
// output equals a batch computation over its input, or the application has stopped with an error
// whose remedy works. After this file, read model_story_test.go and model_stops_test.go.
//
// Each seed chooses a small topology, its producers and what happens to it. The production engine
// runs it against a simulated broker, on virtual time. To run other seeds, or one with its logs:
//
//	ODRADEK_SEED=1001-1200 go test ./streams/streamstest -run OutputEqualsBatch -v
//	ODRADEK_SEED=42 ODRADEK_EXPLAIN=1 go test ./streams/streamstest -run OutputEqualsBatch -v
//
// Faults of brokers, disks and the network are the subject of internal/simulation.

// A campaign of at least coverageSeedsMin seeds must reach every kind of stop, step and event.
const coverageSeedsMin = 200

// TestOutputEqualsBatchOrApplicationStops checks the guarantee for each seed. It then checks that
// the seeds have not passed merely by stopping, or by having nothing to compare.
func TestOutputEqualsBatchOrApplicationStops(t *testing.T) {
	first, last := 1, suite.Size(10, coverageSeedsMin)
	if n, _ := fmt.Sscanf(os.Getenv("ODRADEK_SEED"), "%d-%d", &first, &last); n == 1 {
		last = first
	}
	reached := map[string]int{}
	for seed := first; seed <= last; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := newRun(t, uint64(seed))
			r.live()
			for fact := range r.facts {
				reached[fact]++
			}
		})
	}
	if seeds := last - first + 1; seeds >= coverageSeedsMin && !t.Failed() {
		checkCoverage(t, seeds, reached)
	}
}

// live takes the application through a few rounds of input, with what ordinarily happens between.
func (r *run) live() {
	for range 2 + r.random.IntN(3) {
		pick(r.random, r.liveRound, r.downRound)()
		if oneIn(r.random, 4) {
			r.retention()
		}
		if oneIn(r.random, 5) {
			r.reset()
		}
	}
	r.catchUp()
	r.stop()
	if r.stopped != nil {
		r.catchUp()
	}
	for _, kind := range r.application().steps {
		r.facts[kind] = true
	}
}

// catchUp runs the application until its output equals the batch computation. On the way it may
// stop, but only for a cause that the input really has. The remedy must then remove that cause.
func (r *run) catchUp() {
	for r.runUntilIdle(); r.stopped != nil; r.runUntilIdle() {
		r.stop()
		err := r.stopped
		r.stopped = nil
		r.narrate("the application stops: %v", err)
		cause, remedy := r.justify(err)
		r.note(cause)
		r.facts[anyStop] = true
		if oneIn(r.random, 3) {
			r.note("restart without the remedy")
		} else {
			remedy()
		}
	}
	for _, h := range r.histories {
		h.read = len(h.batches)
	}
	a := r.application()
	if a.hasKeylessDelete {
		r.t.Fatal("the application runs, although it cannot know which row a delete removes")
	}
	for _, o := range a.outputs {
		r.compare(o)
	}
}

// runUntilIdle starts all instances, and waits until they have no lag or one has stopped.
func (r *run) runUntilIdle() {
	if r.isNew {
		r.begin()
	}
	r.start()
	r.Wait(500 * time.Millisecond) // even an application without lag may have to stop
	deadline := r.World.Now().Plus(testbed.RecoveryTimeout)
	for r.stopped == nil && r.hasLag() {
		if r.World.Now() > deadline {
			r.t.Fatal("the application neither catches up nor stops")
		}
		r.Wait(200 * time.Millisecond)
	}
}

func (r *run) compare(o output) {
	got, want := r.readOutput(o.topic), slices.Clone(o.want)
	if o.isTable {
		got = latest(got).records()
	}
	for _, result := range o.onClose {
		if i := slices.Index(got, result); i >= 0 {
			got = slices.Delete(got, i, i+1)
			r.facts[closedWindow] = true
		} else if o.isClosed(result, r.now()) {
			r.t.Fatalf("%s lacks %v, whose window has closed", o.topic, result)
		}
	}
	order := func(a, b modelRecord) int {
		if o.ordered {
			return cmp.Compare(a.key, b.key)
		}
		return cmp.Or(cmp.Compare(a.key, b.key), cmp.Compare(a.time, b.time),
			cmp.Compare(a.value, b.value))
	}
	slices.SortStableFunc(got, order)
	slices.SortStableFunc(want, order)
	if !slices.Equal(got, want) {
		i := 0
		for i < min(len(got), len(want)) && got[i] == want[i] {
			i++
		}
		r.t.Fatalf("%s has %d records, and the batch computation %d. After %d equal ones:\n"+
			" got %v\nwant %v", o.topic, len(got), len(want), i,
			got[i:min(i+5, len(got))], want[i:min(i+5, len(want))])
	}
	r.narrate("%s equals the batch computation, with %d records", o.topic, len(want))
	if len(want) > 0 {
		r.facts[anyOutput] = true
	}
}

const (
	anyStop      = "any stop"
	anyOutput    = "any output"
	closedWindow = "result of a closed window"
)

func checkCoverage(t *testing.T, seeds int, reached map[string]int) {
	for _, fact := range slices.Sorted(maps.Keys(reached)) {
		t.Logf("%4d seeds: %s", reached[fact], fact)
	}
	if reached[anyStop] > seeds/2 {
		t.Errorf("%d of %d applications have stopped; most must just run", reached[anyStop], seeds)
	}
	if reached[anyOutput] < seeds*9/10 {
		t.Errorf("only %d of %d applications have had output to compare", reached[anyOutput], seeds)
	}
	for _, fact := range []string{
		deletedInput, expiredRows, keylessDelete, mergedDelete, misplacedKeys,
		"restart without the remedy", "backlog", "crash", "crash that loses the state directory",
		"added instance", "reset", "retention of processed input", closedWindow,
		"Filter", "MapValues", "FlatMapValues", "MapKeys", "SelectKey", "FlatMap", "Branch", "Merge",
		"GroupBy", "Count", "Reduce", "Aggregate", "ToTable", "Table.Filter", "MapTableValues",
		"GroupTableBy", "tumbling windows", "hopping windows", "sliding windows", "session windows",
		"Join", "left Join", "outer Join",
		"inner JoinTable", "left JoinTable", "inner JoinGlobal", "left JoinGlobal",
		"inner JoinTables", "left JoinTables", "outer JoinTables",
		"inner JoinForeignKey", "left JoinForeignKey",
	} {
		if reached[fact] == 0 {
			t.Errorf("no seed has reached: %s", fact)
		}
	}
}
