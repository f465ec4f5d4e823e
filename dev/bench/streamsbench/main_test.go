package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"runtime"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/dev/bench/streamsbench/internal/workload"
	"odradek/dev/testkit/suite"
	"odradek/jepsen/measure"
)

// TestMain runs the benchmark application instead of the tests if the test binary is invoked as
// memoryapp or diskapp.
func TestMain(m *testing.M) {
	if strings.HasSuffix(os.Args[0], "app") {
		workload.Main(nil)
		return
	}
	m.Run()
}

func TestEveryQueryRuns(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the measurements need /proc")
	}
	apps := t.TempDir()
	for _, name := range []string{"memoryapp", "diskapp"} {
		if err := os.Symlink("/proc/self/exe", apps+"/"+name); err != nil {
			t.Fatal(err)
		}
	}
	t.Run("baseline", func(t *testing.T) {
		t.Parallel()
		suite.LongOnly(t)
		args := "--warm-up 0 --measure 1ms --queries q1 --go-apps " + apps + " --baseline-apps " + apps
		var out bytes.Buffer
		err := run(t.Context(), strings.Fields(args), &out, t.Output())
		if err != nil || !strings.Contains(out.String(), "| q1 | none | ") {
			t.Errorf("report %s: %v", &out, err)
		}
	})
	for _, q := range suite.Sample(workload.Queries, 1) {
		t.Run(q.Name, func(t *testing.T) {
			t.Parallel()
			args := "--go-only --json --warm-up 0 --measure 1ms --growth-keys 10 --stores memory"
			var out bytes.Buffer
			flags := append(strings.Fields(args), "--queries", q.Name, "--go-apps", apps)
			err := run(t.Context(), flags, &out, t.Output())
			if err != nil {
				t.Fatal(err)
			}
			var r report
			err = json.Unmarshal(out.Bytes(), &r)
			if err != nil || len(r.Comparisons) != 1 && len(r.Growth) != 10 {
				t.Errorf("report %s: %v", &out, err)
			}
		})
	}
}

func TestShapesGiveTheResultsOfTimeOrder(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the measurements need /proc")
	}
	suite.LongOnly(t)
	for _, s := range shapes {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			args := "--json --backlog 50 --backlog-timeout 1m --queries " + s.name
			var out bytes.Buffer
			suite.NoError(t, run(t.Context(), strings.Fields(args), &out, t.Output()))
			var r report
			suite.NoError(t, json.Unmarshal(out.Bytes(), &r))
			if c := r.Ordering[0]; c.Default.Results != 50 || c.ArrivalOrder.Results != 50 {
				t.Errorf("results are missing: %s", &out)
			}
		})
	}
}

func TestInvalidFlags(t *testing.T) {
	for args, want := range map[string]string{
		"--measure 1h":                  "at most 10s",
		"--backlog 0":                   "must be positive",
		"--growth-keys 0":               "must be positive",
		"--kafka-classpath a.jar b.jar": "quote",
	} {
		err := run(t.Context(), strings.Fields(args), io.Discard, io.Discard)
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v, want %q", args, err, want)
		}
	}
}

func TestDigest(t *testing.T) {
	digestOf := func(records string, table map[uint64]uint64) digest {
		d := digester{table: table}
		for record := range bytes.FieldsSeq([]byte(records)) {
			key, value, _ := bytes.Cut(record, []byte("="))
			d.add(&kgo.Record{Key: key, Value: value})
		}
		return d.digest()
	}
	const base = "a=1 b=2"
	for records, sameTable := range map[string]bool{
		base: true, "b=2 a=1": true, "a=0 c=3 a=1 b=2 c": true, "a=2 b=1": false, "a=1": false,
	} {
		stream := digestOf(records, nil) == digestOf(base, nil)
		table := digestOf(records, map[uint64]uint64{}) == digestOf(base, map[uint64]uint64{})
		if stream != (records == base) || table != sameTable {
			t.Errorf("%s: equal as a stream %v, as a table %v", records, stream, table)
		}
	}
}

func TestMarkdown(t *testing.T) {
	got := report{Comparisons: []comparison{{
		Query: "q1", Store: workload.NoStore, Records: 8000,
		Go:   measure.Usage{CPUSeconds: 1, PeakRSSBytes: 1 << 20},
		Java: measure.Usage{CPUSeconds: 4, JITSeconds: 1, PeakRSSBytes: 5 << 20},
	}}}.Markdown()
	const want = "| q1 | none | 8 | 1 | 2 | 5 | 25% | 4.0 | 3.0 | 0.20 |\n"
	if !strings.HasSuffix(got, want) {
		t.Errorf("got\n%swant the row\n%s", got, want)
	}
}
