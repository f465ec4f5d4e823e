package sim

import (
	"errors"
	"io/fs"
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

// sourceOf loads package p, whose one file has a function body, from a checkout that also has q.
func sourceOf(body, reasons string, morePatterns ...string) (*reachSource, error) {
	s := &reachSource{instrumented: map[string][]byte{}}
	checkout := fstest.MapFS{"p/p.go": {Data: fileWith(body)}, reasonsFile: {Data: []byte(reasons)}}
	return s, s.load(checkout, []string{"p/p.go", "q/q.go"}, append(morePatterns, "p"))
}

// reportOn reports on the branches of a function body.
func reportOn(body, reasons string, tallies ...tally) (*reachReport, error) {
	s, err := sourceOf(body, reasons)
	if err != nil {
		return nil, err
	}
	return s.Report(tallies), nil
}

func TestEveryPatternMustMatch(t *testing.T) {
	if _, err := sourceOf(sampleHandler, "", "typo"); !errors.Is(err, noPackageError("typo")) {
		t.Errorf("got %v", err)
	}
}

func TestSharesAreInLineOrder(t *testing.T) {
	r, err := reportOn(sampleHandler+"\nreturn ErrFull", "")
	if err != nil || len(r.Shares) != 2 || r.Shares[0].Line > r.Shares[1].Line {
		t.Errorf("got %+v, %v", r, err)
	}
}

const sampleHandler = "if err != nil {\n\treturn err\n}"

// tallyOf returns a campaign in which some runs reached the branch of handler.
func tallyOf(workload string, hits, runs int) tally {
	return tally{reachCampaign: reachCampaign{workload, 1}, Seeds: seedRange{1, uint64(runs)},
		Runs: runs, Reached: map[string]int{"p/p.go Log.Append if err != nil": hits}}
}

func TestBestCampaign(t *testing.T) {
	for _, test := range []struct {
		name    string
		tallies []tally
		best    string
		status  reachStatus
	}{
		{"exactly 2%", []tally{tallyOf("a", 2, 100)}, "a", statusReached},
		{"below 2%", []tally{tallyOf("a", 2, 101)}, "a", statusUnexplained},
		{"a single run", []tally{tallyOf("a", 1, 10)}, "a", statusUnexplained},
		{"no run", []tally{tallyOf("a", 0, 10)}, "", statusUnexplained},
		{"highest share", []tally{tallyOf("a", 9, 100), tallyOf("b", 2, 10)}, "b", statusReached},
		{"single run first", []tally{tallyOf("a", 1, 2), tallyOf("b", 2, 100)}, "b", statusReached},
		{"single run last", []tally{tallyOf("a", 2, 100), tallyOf("b", 1, 2)}, "a", statusReached},
	} {
		r, err := reportOn(sampleHandler, "", test.tallies...)
		if err != nil {
			t.Fatal(err)
		}
		if got := r.Shares[0]; got.Best.Workload != test.best || got.Status != test.status {
			t.Errorf("%s: got %q, %s", test.name, got.Best.Workload, got.Status)
		}
	}
}

func TestReasons(t *testing.T) {
	const annotated = "//sim:unreached noted\n" + sampleHandler
	const both = "# comment\nunreachable: first\n\tp/p.go\nnot yet: second\n\tp/*\n"
	for _, test := range []struct {
		name, body, reasons string
		hits                int
		status              reachStatus
		reason              string
		stale               int
	}{
		{"function", sampleHandler, "not yet: why\n\tp/p.go Other Log.*", 0, statusNotYet, "why", 0},
		{"other function", sampleHandler, "not yet: why\n\tp/p.go Other", 0, statusUnexplained, "", 1},
		{"missing file", sampleHandler, "not yet: why\n\tp/q.go", 0, statusUnexplained, "", 1},
		{"other package", sampleHandler, "not yet: why\n\tq/q.go", 0, statusUnexplained, "", 0},
		{"several packages", sampleHandler, "not yet: why\n\t*/*.go", 2, statusReached, "", 0},
		{"first rule applies", sampleHandler, both, 0, statusUnreachable, "first", 1},
		{"reached once", sampleHandler, both, 1, statusNotYet, "second", 1},
		{"reached often", sampleHandler, both, 2, statusReached, "", 2},
		{"annotation", annotated, "", 0, statusUnreachable, "noted", 0},
		{"wrong annotation", annotated, "", 1, statusUnexplained, "", 0},
	} {
		r, err := reportOn(test.body, test.reasons, tallyOf("a", test.hits, 100))
		if err != nil {
			t.Fatal(err)
		}
		got := r.Shares[0]
		if got.Status != test.status || got.Reason != test.reason || len(r.Stale) != test.stale {
			t.Errorf("%s: got %s, %q, stale rules %v", test.name, got.Status, got.Reason, r.Stale)
		}
	}
}

func TestInvalidReasons(t *testing.T) {
	for reasons, want := range map[string]string{
		"\tp/p.go":               ":1: the rule has no reason",
		"\nrare: why":            ":2: a reason must follow",
		"not yet:":               ":1: a reason must follow",
		"not yet: why\n\tp/[.go": `:2: "p/[.go"`,
	} {
		_, err := sourceOf(sampleHandler, reasons)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", reasons, err, want)
		}
	}
}

func TestCheckedInReasonsNameExistingFiles(t *testing.T) {
	checkout := os.DirFS("../../../..")
	text, err := fs.ReadFile(checkout, reasonsFile)
	if err != nil {
		t.Fatal(err)
	}
	rules, err := parseReasons(string(text))
	if err != nil {
		t.Fatal(err)
	}
	for _, rule := range rules {
		if files, err := fs.Glob(checkout, rule.file); err != nil || len(files) == 0 {
			t.Errorf("%s:%d: no file matches %s", reasonsFile, rule.Line, rule.file)
		}
	}
}
