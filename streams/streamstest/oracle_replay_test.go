package streamstest_test

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/streamstest"
)

// The oracle tests check that package streams produces the same output as Kafka Streams 4.3.0.
//
// The Java program in recorder runs each topology in TopologyTestDriver, with RocksDB stores and
// without caching or throttled emission. Its seeded inputs include null and empty keys and values,
// duplicates, equal timestamps, window boundaries, and out-of-order and late records.
//
// The tests need no Java. They build the same topologies in Go and compare the keys, values,
// timestamps, headers and order of the output after every input: without commits, with commits,
// and with restarts from the changelogs. oracle_transcript_test.go describes the recordings.
//
// The deliberate differences are in oracle_differences_test.go, each with a minimal transcript.
// Inputs are never adjusted to avoid a difference. Instead, either the recorder corrects Java's
// behaviour with a setting or an extra step, and names the difference in a comment, or that file
// has a narrow exemption.
//
// To add a topology, give it the same name in recorder/*Cases.java and oracle_*_cases_test.go.
// Then, in this directory and with Maven and JDK 25 or later:
//
//	recorder/record.sh testdata -Donly=NAME
//
// Without -Donly, this records all topologies. To compare on a corpus 30 times as large:
//
//	recorder/record.sh /tmp/corpus -Druns=120
//	LONG_TESTS=1 go test . -run Java -corpus /tmp/corpus

// cases maps the name of a transcript to the function that builds its topology.
type cases map[string]func(sources) *stream

func allCases() cases {
	c := cases{}
	c.addStreams()
	c.addTables()
	c.addWindows()
	c.addJoins()
	c.addVersioned()
	c.addProcessors()
	return c
}

// schedule decides whether to commit or restart after each input record. It must not affect the
// output.
type schedule struct {
	name  string
	after func(d *streamstest.Driver, index int)
}

var schedules = []schedule{
	{"no commits", func(*streamstest.Driver, int) {}},
	{"restarts", func(d *streamstest.Driver, _ int) { d.Restart() }},
	{"commits and occasional restarts", func(d *streamstest.Driver, index int) {
		if d.Commit(); index%11 == 10 {
			d.Restart()
		}
	}},
}

func TestMatchesJava(t *testing.T) {
	all := allCases()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		t.Run(name, func(t *testing.T) {
			runs := readTranscript(t, filepath.Join(*corpus, name+".txt"))
			for _, schedule := range suite.Sample(schedules, 1) {
				for _, steps := range suite.Sample(runs, 1) {
					compare(t, name, schedule, steps, replay(t, all[name], steps, schedule))
				}
			}
		})
	}
}

func compare(
	t *testing.T, topology string, between schedule, steps recordedRun, outputs [][]record,
) {
	onlyMatches := false
	for i, s := range steps {
		got := formatRecords(withJavaLosses(topology, outputs[i]))
		onlyMatches = onlyMatches || awaitsPartner(topology, steps[:i+1], got)
		if onlyMatches && strings.HasSuffix(topology, "-counted") {
			return // the counts include the unmatched records
		}
		if onlyMatches {
			got = withoutUnmatched(got)
			s.outputs = withoutUnmatched(s.outputs)
		}
		if closesByNullValue(topology, s, got) {
			return // the states differ from here on
		}
		if !slices.Equal(got, s.outputs) && !deletesStaleResult(topology, steps[:i+1], got) {
			t.Fatalf("%s: with %s, input %s %s\n  Go: %q\nJava: %q",
				s.position, between.name, s.topic, formatRecord(s.input), got, s.outputs)
		}
	}
}

func TestEveryTranscriptHasATopology(t *testing.T) {
	paths, err := filepath.Glob(filepath.Join(*corpus, "*.txt"))
	if err != nil {
		t.Fatal(err)
	}
	all := allCases()
	for _, path := range paths {
		if all[strings.TrimSuffix(filepath.Base(path), ".txt")] == nil {
			t.Errorf("%s has no Go topology", path)
		}
	}
}

// replay returns the output of each step.
func replay(
	t *testing.T, build func(sources) *stream, steps recordedRun, between schedule,
) [][]record {
	topology := streams.NewTopology("oracle")
	build(sources{topology}).To("out", text, text)
	d := streamstest.NewDriver(t, topology, streamstest.DriverConfig{ManualCommit: true})
	out := streamstest.Output(d, "out", text, text)
	outputs := make([][]record, len(steps))
	for i, s := range steps {
		if err := streamstest.Input(d, s.topic, text, text).TryPipe(s.input); err != nil {
			t.Fatalf("%s: with %s: %v", s.position, between.name, err)
		}
		between.after(d, i)
		outputs[i] = out.Read()
	}
	return outputs
}
