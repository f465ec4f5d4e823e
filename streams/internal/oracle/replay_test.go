package oracle

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"odradek/internal/testing/suite"
	"odradek/streams"
	"odradek/streams/streamstest"
)

// cases maps the name of a transcript to the function that builds its topology.
type cases map[string]func(sources) *stream

func allCases() cases {
	c := cases{}
	c.addStreams()
	c.addTables()
	c.addWindows()
	c.addJoins()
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
			for _, schedule := range schedules {
				for _, steps := range suite.Sample(runs, 1) {
					compare(t, name, schedule, steps, replay(t, all[name], steps, schedule))
				}
			}
		})
	}
}

func compare(t *testing.T, topology string, between schedule, steps run, outputs [][]record) {
	for i, s := range steps {
		got := formatRecords(withJavaLosses(topology, outputs[i]))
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
func replay(t *testing.T, build func(sources) *stream, steps run, between schedule) [][]record {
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
