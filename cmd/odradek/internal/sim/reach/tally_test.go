package reach

import (
	"bytes"
	"io"
	"reflect"
	"strings"
	"testing"
	"testing/iotest"
)

// measured returns a tally of a function body, in which each branch has the same hits.
func measured(t *testing.T, body string, first, last uint64, hits int) Tally {
	s, err := sourceOf(body, "")
	if err != nil {
		t.Fatal(err)
	}
	tally := s.newTally(Campaign{"a", 1}, Seeds{first, last})
	tally.Runs = int(last - first + 1)
	for id := range tally.Reached {
		tally.Reached[id] = hits
	}
	return tally
}

func TestEachRunCountsOnceForTheBranchesThatItMeasured(t *testing.T) {
	const other = "if otherErr != nil {\n}"
	same := func(first, last uint64, hits int) Tally {
		return measured(t, handler, first, last, hits)
	}
	for _, test := range []struct {
		name                string
		tallies             []Tally
		hits, runs, skipped int
	}{
		{"adjacent seeds", []Tally{same(1, 10, 1), same(11, 50, 4)}, 5, 50, 0},
		{"no hit in one part", []Tally{same(1, 10, 1), same(11, 50, 0)}, 1, 50, 0},
		{"loaded twice", []Tally{same(1, 10, 1), same(1, 10, 1)}, 1, 10, 1},
		{"measured again", []Tally{same(1, 10, 1), same(1, 10, 3)}, 3, 10, 1},
		{"overlap", []Tally{same(1, 50, 4), same(50, 59, 1)}, 4, 50, 1},
		{"other branches", []Tally{same(1, 10, 2), measured(t, other, 11, 500, 9)}, 2, 10, 0},
		{"other branches, same seeds", []Tally{same(1, 10, 2), measured(t, other, 1, 10, 9)}, 2, 10, 0},
	} {
		r, err := reportOn(handler, "", test.tallies...)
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
	const twice = handler + "\n" + handler
	for _, test := range []struct{ before, after string }{
		{"", handler}, {handler, twice}, {twice, handler},
	} {
		r, err := reportOn(test.after, "not yet: why\n\tp/p.go", measured(t, test.before, 1, 10, 5))
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range r.Shares {
			if s.Status != NotMeasured || len(r.Stale) > 0 {
				t.Errorf("%q: got %s, stale rules %v", test, s.Status, r.Stale)
			}
		}
	}
}

func TestSavedTallies(t *testing.T) {
	var file bytes.Buffer
	want := []Tally{tallyOf("a", 1, 10), tallyOf("b", 0, 20)}
	for _, tally := range want {
		if err := WriteTally(&file, tally); err != nil {
			t.Fatal(err)
		}
	}
	valid := file.String()
	if got, err := ReadTallies(&file); !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, %v", got, err)
	}
	const start = `{"workload":"a","nodes":1,"runs":1,`
	for _, invalid := range []string{"{}", "{", "}\n" + valid, "]", start + `"reached":null}`,
		start + `"reached":{"b":2}}`, start + `"reached":{"b":-1}}`,
		start + `"reached":{},"seeds":{"first":1,"last":2}}`} {
		_, err := ReadTallies(strings.NewReader(valid + invalid))
		if err == nil || !strings.HasPrefix(err.Error(), "line 3: ") {
			t.Errorf("%s: got %v", invalid, err)
		}
	}
	failing := io.MultiReader(strings.NewReader(valid), iotest.ErrReader(io.ErrClosedPipe))
	if _, err := ReadTallies(failing); err == nil {
		t.Error("a read error is ignored")
	}
}
