package sweep

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/dev/testkit/script"
	"odradek/dev/testkit/suite"
	"odradek/lab/player/clients/ledger"
)

func completed(lost *int, latency time.Duration, censored int) Run {
	return Run{Outcome: Passed, Values: ValuesOf(ledger.Measures{
		Lost:       lost,
		Unmeasured: "t-0 has no leader",
		Latency:    &ledger.Latency{Count: 5, Censored: censored, P50: &latency},
	})}
}

// awkward returns a report with every kind of incomplete figure.
func awkward() Report {
	failed := Run{Outcome: Failed, Problem: "=x:3: timed out"}
	clean := completed(new(0), time.Millisecond, 0)
	unmet := completed(new(9), 2*time.Millisecond, 0)
	unmet.Outcome = Unmet
	unmet.Problem = "=x:4: expect lost == 0"
	unmet.Notes = []string{"line 2 matched only 1 of 3 messages"}
	cells := []Cell{
		{Values: []string{"0"}, Runs: []Run{clean, unmet, clean}},
		{Values: []string{"1"}, Runs: []Run{failed, clean, completed(nil, time.Second, 1)}},
		{Values: []string{"-1"}, Runs: []Run{failed, failed, failed}},
	}
	for _, c := range cells {
		for i := range c.Runs {
			c.Runs[i].Seed = uint64(i + 1)
		}
	}
	design := Design{Name: "=x", Fixed: []string{"key=@a"}, FirstSeed: 1, LastSeed: 3,
		Factors: []Factor{{Name: "retries", Values: []string{"0", "1", "-1"}}}}
	r := Report{
		Result:   &Result{Design: design, Cells: cells},
		Measures: Measures(),
		Replay:   func(overrides []string, seed uint64) string { return fmt.Sprint(overrides, seed) },
	}
	r.Measures = r.measuresNamed("retries", "lost", "latency-p50")
	return r
}

func TestIncompleteFigures(t *testing.T) {
	r := awkward()
	var out strings.Builder
	out.WriteString(r.Text() + "\n")
	suite.NoError(t, r.Summary().WriteCSV(&out))
	out.WriteString("\n")
	suite.NoError(t, r.Runs().WriteCSV(&out))
	out.WriteString("\n")
	suite.NoError(t, r.Runs().WriteJSON(&out))
	script.Check(t, "testdata/incomplete.txt", out.String())
}

func TestFigureMarksIncompletePoints(t *testing.T) {
	f := awkward().Figure()
	lost := f.Panels[1].Points
	if len(lost) != 2 || lost[0].Hollow || !lost[1].Hollow {
		t.Errorf("points: %+v", lost)
	}
	if !slices.Contains(f.Caption, "Not included: 4 failed runs.") {
		t.Errorf("caption: %q", f.Caption)
	}
}

func TestQuantities(t *testing.T) {
	for list, want := range map[string][]float64{
		"3,0.5":     {3, 0.5},
		"0,10ms,1s": {0, 1e7, 1e9},
		"512,1KiB":  {512, 1024},
		"1,all":     nil,
		"1,-1":      nil,
		"1,inf":     nil,
	} {
		if got := quantities(strings.Split(list, ",")); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", list, got, want)
		}
	}
}

func TestWideTableIsSplit(t *testing.T) {
	r := awkward()
	r.Measures = Measures()
	table := r.Table()
	for line := range strings.SplitSeq(table, "\n") {
		if len(line) > tableWidthMax {
			t.Errorf("too wide: %s", line)
		}
	}
	for _, m := range r.Measures {
		if !strings.Contains(table, m.Name) {
			t.Errorf("%s is missing", m.Name)
		}
	}
}
