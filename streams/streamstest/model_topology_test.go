package streamstest_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"

	"odradek/streams"
)

const applicationID = "app"

// code is what the programmer has changed in the application, following the advice of an error.
type code struct {
	dropsDeletes bool // before each step that computes keys from values
	mergesEvents bool // it drops deletes before each merge of different topics
	repartitions bool // each input
}

// application is a random topology, together with the batch computation of its outputs. Each step
// is added to both. The choices depend only on the seed, so every call of newApplication builds the
// same steps.
type application struct {
	*streams.Topology
	code
	random *rand.Rand
	keys   keySpace
	read   func(topic string) []modelRecord // the input of the batch computation
	steps  []string                         // their kinds
	names  int

	inputs   []*input
	outputs  []output
	lookedUp *modelTable // by the latest join of a stream with a table
	// hasKeylessDelete is set if a delete with unknownKey reaches an output or a table.
	hasKeylessDelete bool
	// mergesDeletes is set if a delete reaches a merge of different topics.
	mergesDeletes bool
	// joined lists, for each join by key, the topics whose producers have placed its records.
	joined [][]*input
}

// input is a topic that the application reads.
type input struct {
	topic       string
	role        role
	partitioner partitioner
	feedsTable  bool // a table holds its latest records
}

type role string

const (
	eventsRole role = "events"
	rowsRole   role = "rows"
	globalRole role = "global"
)

// repartitioned stands for the internal topics, whose keys are placed as by Java's producer.
var repartitioned = []*input{{partitioner: murmur2}}

// output is a topic that the application writes, and the result of the batch computation for it.
type output struct {
	topic string
	want  []modelRecord
	// onClose has the further results that wait for a window to close, and so may not be there yet.
	onClose []modelRecord
	// isClosed reports whether the input has closed the window of such a result by the time now.
	isClosed func(result modelRecord, now int64) bool
	// A table is compared by its final rows, and a stream by all its records. If ordered is set, the
	// records of each key must also be in order.
	isTable, ordered bool
}

// modelStream is a stream of the topology, with the records that it must have.
type modelStream struct {
	*streams.Stream[string, int64]
	records []modelRecord
	origins
	// ordered is set if each key's records stem from one partition, which determines their order.
	ordered bool
}

// modelTable is a table of the topology, with the rows that it must have at each time.
type modelTable struct {
	*streams.Table[string, int64]
	at func(time int64) rows
	origins
}

type origins struct {
	sources  []*input
	placedBy []*input // sources, or repartitioned after a change of the key
}

const endOfTime = 1 << 62

func newApplication(seed uint64, c code, read func(topic string) []modelRecord) *application {
	a := &application{Topology: streams.NewTopology(applicationID), code: c, read: read,
		random: rand.New(rand.NewPCG(seed, 0))}
	a.keys = pick[keySpace](a.random, 2, 5, 12, 80)
	steps := 1 + a.random.IntN(4)
	switch choice := a.random.IntN(12); {
	case choice < 4:
		a.writeStream(a.stream(steps))
	case choice < 8:
		a.writeTable(a.table(steps, false))
	case choice < 11:
		a.writeWindows(a.stream(steps - 1))
	default:
		a.writeOuterJoin(a.stream(steps/2), a.stream(a.random.IntN(2)))
	}
	return a
}

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

func oneIn(random *rand.Rand, n int) bool { return random.IntN(n) == 0 }

// step notes a step, and returns a name for it.
func (a *application) step(kind ...any) (name string) {
	a.steps = append(a.steps, fmt.Sprint(kind...))
	return a.name("step")
}

func (a *application) name(prefix string) string {
	a.names++
	return prefix + "-" + strconv.Itoa(a.names)
}

func (a *application) addInput(r role) *input {
	in := &input{topic: a.name(string(r)), role: r, feedsTable: r != eventsRole,
		partitioner: pick(a.random, murmur2, murmur2, murmur2, crc32)}
	a.inputs = append(a.inputs, in)
	return in
}

func (a *application) source(r role) modelStream {
	in := a.addInput(r)
	s := modelStream{records: a.read(in.topic), ordered: true}
	s.sources = []*input{in}
	s.placedBy = s.sources
	s.Stream = streams.From(a.Topology, in.topic, streams.String, streams.Decimal)
	if a.repartitions {
		s.Stream = s.Repartition(in.topic, 0)
		s.placedBy = repartitioned
	}
	return s
}

// keepRows notes that a topic or a table keeps the rows of a stream, and so needs its deletes.
func (a *application) keepRows(s modelStream) {
	isKeyless := func(r modelRecord) bool { return r.key == unknownKey }
	a.hasKeylessDelete = a.hasKeylessDelete || slices.ContainsFunc(s.records, isKeyless)
}

func (a *application) writeStream(s modelStream) {
	a.keepRows(s)
	o := output{topic: a.name("out"), want: s.records, ordered: s.ordered}
	s.To(o.topic, streams.String, streams.Decimal)
	a.outputs = append(a.outputs, o)
}

func (a *application) writeTable(t modelTable) {
	o := output{topic: a.name("out"), want: t.at(endOfTime).records(), isTable: true}
	t.ToStream().To(o.topic, streams.String, streams.Decimal)
	a.outputs = append(a.outputs, o)
}
