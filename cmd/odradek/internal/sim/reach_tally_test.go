package sim

import (
	"bytes"
	"io"
	"reflect"
	"strings"
	"testing"
	"testing/iotest"
)

// measuredReport returns a tally of a function body, in which each branch has the same hits.
func measuredReport(t *testing.T, body string, first, last uint64, hits int) tally {
	s, err := sourceOf(body, "")
	if err != nil {
		t.Fatal(err)
	}
	tally := s.newTally(reachCampaign{"a", 1}, seedRange{first, last})
	tally.Runs = int(last - first + 1)
	for id := range tally.Reached {
		tally.Reached[id] = hits
	}
	return tally
}

func TestEachRunCountsOnceForTheBranchesThatItMeasured(t *testing.T) {
	const other = "if otherErr != nil {\n}"
	same := func(first, last uint64, hits int) tally {
		return measuredReport(t, sampleHandler, first, last, hits)
	}
	for _, test := range []struct {
		name                string
		tallies             []tally
		hits, runs, skipped int
	}{
		{"adjacent seeds", []tally{same(1, 10, 1), same(11, 50, 4)}, 5, 50, 0},
		{"no hit in one part", []tally{same(1, 10, 1), same(11, 50, 0)}, 1, 50, 0},
		{"loaded twice", []tally{same(1, 10, 1), same(1, 10, 1)}, 1, 10, 1},
		{"measured again", []tally{same(1, 10, 1), same(1, 10, 3)}, 3, 10, 1},
		{"overlap", []tally{same(1, 50, 4), same(50, 59, 1)}, 4, 50, 1},
		{"other branches", []tally{same(1, 10, 2), measuredReport(t, other, 11, 500, 9)}, 2, 10, 0},
		{"other branches, same seeds",
			[]tally{same(1, 10, 2), measuredReport(t, other, 1, 10, 9)}, 2, 10, 0},
	} {
		r, err := reportOn(sampleHandler, "", test.tallies...)
		if err != nil {
			t.Fatal(err)
		}
		if s := r.Shares[0]; s.Hits != test.hits || s.Runs != test.runs ||
			len(r.Skipped) != test.skipped {
			t.Errorf("%s: got %d of %d runs, skipped %v", test.name, s.Hits, s.Runs, r.Skipped)
		}
	}
}

func TestChangedBranchesAreNotMeasured(t *testing.T) {
	const twice = sampleHandler + "\n" + sampleHandler
	for _, test := range []struct{ before, after string }{
		{"", sampleHandler}, {sampleHandler, twice}, {twice, sampleHandler},
	} {
		r, err := reportOn(test.after, "not yet: why\n\tp/p.go", measuredReport(t, test.before, 1, 10, 5))
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range r.Shares {
			if s.Status != statusNotMeasured || len(r.Stale) > 0 {
				t.Errorf("%q: got %s, stale rules %v", test, s.Status, r.Stale)
			}
		}
	}
}

func TestSavedTallies(t *testing.T) {
	var file bytes.Buffer
	want := []tally{tallyOf("a", 1, 10), tallyOf("b", 0, 20)}
	for _, tally := range want {
		if err := writeTally(&file, tally); err != nil {
			t.Fatal(err)
		}
	}
	valid := file.String()
	if got, err := decodeTallies(&file); !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, %v", got, err)
	}
	const start = `{"workload":"a","nodes":1,"runs":1,`
	for _, invalid := range []string{"{}", "{", "}\n" + valid, "]", start + `"reached":null}`,
		start + `"reached":{"b":2}}`, start + `"reached":{"b":-1}}`,
		start + `"reached":{},"seeds":{"first":1,"last":2}}`} {
		_, err := decodeTallies(strings.NewReader(valid + invalid))
		if err == nil || !strings.HasPrefix(err.Error(), "line 3: ") {
			t.Errorf("%s: got %v", invalid, err)
		}
	}
	failing := io.MultiReader(strings.NewReader(valid), iotest.ErrReader(io.ErrClosedPipe))
	if _, err := decodeTallies(failing); err == nil {
		t.Error("a read error is ignored")
	}
}
