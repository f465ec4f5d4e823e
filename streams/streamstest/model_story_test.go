package streamstest_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/client/gateway"
	"odradek/core/metadata/config"
	"odradek/sim/testbed"
)

const (
	// disorder bounds how far the events of a round are out of order. It is the grace of all windows.
	disorder = 200 * time.Millisecond
	// lead bounds how far a clock that counts as right is ahead.
	lead = disorder / 4
)

// run is the life of one application.
type run struct {
	*testbed.Bed
	t      *testing.T
	seed   uint64
	random *rand.Rand
	facts  map[string]bool // what has happened, for the campaign's coverage
	story  []string

	// These fields describe the producers.
	inputs        []*input
	keys          keySpace
	partitions    int32
	transactional bool
	deletesEvents bool          // not only rows
	ahead         time.Duration // the error of a clock that some events have, or 0
	histories     map[string]*history

	// These fields describe the application.
	code      code
	instances []*instance
	stateDirs int
	isNew     bool  // it has not run since its creation or reset
	accepted  bool  // the operator has accepted all losses so far
	stopped   error // the first error of an instance that the operator has yet to see
}

func newRun(t *testing.T, seed uint64) *run {
	random := rand.New(rand.NewPCG(seed, 1))
	a := newApplication(seed, code{}, func(string) []modelRecord { return nil })
	r := &run{t: t, seed: seed, random: random, facts: map[string]bool{}, isNew: true,
		inputs: a.inputs, keys: a.keys, histories: map[string]*history{},
		partitions:    pick[int32](random, 1, 2, 3, 4),
		transactional: oneIn(random, 3),
		deletesEvents: oneIn(random, 2),
		ahead:         pick(random, 0, 0, 0, 10*time.Minute, 10*time.Minute, 3*time.Hour),
	}
	explain := os.Getenv("ODRADEK_EXPLAIN") != ""
	kafkaDefault := config.Entry{Name: "log.retention.ms", Value: "604800000"}
	r.Bed = testbed.New(testbed.Config{Seed: seed, Brokers: 1, Log: explain,
		Settings: []config.Entry{kafkaDefault}})
	t.Cleanup(func() {
		report := r.Close()
		if report.Failure != nil {
			t.Error(report.Failure)
		}
		if explain {
			t.Log(strings.Join(report.Story, "\n"))
		}
		if explain || t.Failed() {
			t.Logf("%s\n%v", strings.Join(r.story, "\n"), r.application().Topology)
		}
	})
	r.narrate("%d keys, %d partitions, transactions: %v, deletes of events: %v, clock ahead: %v",
		r.keys, r.partitions, r.transactional, r.deletesEvents, r.ahead)
	for _, in := range r.inputs {
		r.narrate("%s is written with %s", in.topic, in.partitioner)
		r.histories[in.topic] = &history{ignored: map[int]bool{}}
		r.CreateTopics([]gateway.TopicSpec{{Name: in.topic, Partitions: r.partitions}})
	}
	for range 1 + random.IntN(2) {
		r.instances = append(r.instances, &instance{dir: r.newStateDir()})
	}
	return r
}

// application returns the current code, with the batch computation over the input so far.
func (r *run) application() *application {
	read := func(topic string) []modelRecord { return r.histories[topic].records() }
	return newApplication(r.seed, r.code, read)
}

// liveRound produces input while the application runs. An instance may come or go meanwhile.
func (r *run) liveRound() {
	r.catchUp()
	r.produceRows()
	r.catchUp() // a lookup does not wait for a row that its task has yet to hear of
	r.produceEvents()
	r.Wait(millis(r.random.Int64N(150)))
	in := pick(r.random, r.instances...)
	switch r.random.IntN(6) {
	case 0:
		r.note("crash")
		in.kill()
	case 1:
		r.note("crash that loses the state directory")
		in.kill()
		in.dir = r.newStateDir()
	case 2:
		r.note("added instance")
		r.instances = append(r.instances, &instance{dir: r.newStateDir()})
	}
	r.catchUp()
}

// downRound produces a backlog.
func (r *run) downRound() {
	r.note("backlog")
	r.stop()
	r.produceRows()
	r.produceEvents()
}

// produceRows writes to the topics of tables, at a time between the events of two rounds.
//
// Two kinds of lookup have no time that says which version of a row they must find: those in a
// global table, and those of an event whose clock is wrong. Such rows precede all events.
func (r *run) produceRows() {
	r.Wait(lead + millis(1))
	now := r.now()
	isLookup := func(step string) bool { return strings.HasSuffix(step, "JoinTable") }
	timeless := r.ahead > 0 && slices.ContainsFunc(r.application().steps, isLookup)
	for _, in := range r.inputs {
		fixed := in.role == globalRole || timeless
		if in.role == eventsRole || (fixed && len(r.histories[in.topic].batches) > 0) {
			continue
		}
		if in.role == globalRole {
			r.stop() // it loads the table before it continues
		}
		r.produce(in, r.newBatch(true, func() int64 { return now }))
	}
}

// produceEvents writes to the topics of streams. The producers' clocks differ by up to disorder,
// some ahead and most behind. One may be far ahead.
func (r *run) produceEvents() {
	r.Wait(disorder + millis(1))
	now := r.now()
	clock := func() int64 {
		time := now + lead.Milliseconds() - r.random.Int64N(disorder.Milliseconds())
		if oneIn(r.random, 10) {
			time += r.ahead.Milliseconds()
		}
		return time
	}
	for _, in := range r.inputs {
		if in.role == eventsRole {
			r.produce(in, r.newBatch(r.deletesEvents, clock))
		}
	}
}

func (r *run) newBatch(deletes bool, clock func() int64) (batch []modelRecord) {
	for range 1 + r.random.IntN(20+int(r.keys)) {
		x := modelRecord{r.keys.key(r.random.Int64()), 1 + r.random.Int64N(1000), clock()}
		if deletes && oneIn(r.random, 6) {
			x.value = deleted
		}
		batch = append(batch, x)
	}
	return batch
}

// retention removes the oldest batches of a topic, whether or not they have been processed.
func (r *run) retention() {
	in := pick(r.random, r.inputs...)
	h := r.histories[in.topic]
	if h.isKept || h.expired == len(h.batches) {
		return
	}
	r.accepted = false
	r.expire(in.topic, h.expired+1+r.random.IntN(len(h.batches)-h.expired))
	r.narrate("retention has removed %d of %d batches of %s", h.expired, len(h.batches), in.topic)
	if h.expired <= h.read {
		r.note("retention of processed input")
	}
}

// reset makes the application process the input again.
func (r *run) reset() {
	r.note("reset")
	r.stop()
	r.deleteState()
	r.isNew = true
	r.accepted = false
	for _, in := range r.inputs {
		h := r.histories[in.topic]
		h.read = 0
		clear(h.ignored)
	}
}

// begin precedes the first start after the application's creation or reset. A stream then begins
// where its topic does, whereas a table needs all its rows.
func (r *run) begin() {
	r.isNew = false
	for _, in := range r.inputs {
		if !in.feedsTable {
			r.histories[in.topic].skipExpired()
		}
	}
}

func (r *run) now() int64 { return int64(r.World.Nodes()[0].Wall()) }

func (r *run) do(what string, client func(gateway.Gateway) error) {
	r.t.Helper()
	r.await(what+" has not finished", r.Spawn(what, client))
}

func (r *run) await(failure string, done func() bool) {
	r.t.Helper()
	if !r.Await(done) {
		r.t.Fatal(failure)
	}
}

// note adds a fact to the story and to the campaign's coverage.
func (r *run) note(fact string) {
	r.facts[fact] = true
	r.narrate("%s", fact)
}

func (r *run) narrate(format string, args ...any) {
	at := time.Duration(r.World.Now()).Round(time.Millisecond)
	r.story = append(r.story, fmt.Sprintf("%8v %s", at, fmt.Sprintf(format, args...)))
}
