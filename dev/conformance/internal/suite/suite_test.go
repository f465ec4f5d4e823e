package suite

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"testing"

	"odradek/dev/conformance/internal/tools"
)

func TestEqualReportsFirstDifference(t *testing.T) {
	if err := Equal([]byte("abc"), []byte("abc")); err != nil {
		t.Error(err)
	}
	err := Equal([]byte("abX"), []byte("abcd"))
	want := "3 bytes, want 4; the first difference is at byte 2"
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v", err)
	}
	if Equal([]byte("ab"), []byte("abc")) == nil {
		t.Error("a prefix is not the same")
	}
}

func TestExampleLinesAreDeterministic(t *testing.T) {
	lines := ExampleLines()
	if !bytes.Equal(lines, ExampleLines()) {
		t.Error("two calls give different lines")
	}
	if n := bytes.Count(lines, []byte("\n")); n != linesPerFile || lines[len(lines)-1] != '\n' {
		t.Errorf("got %d lines", n)
	}
	for _, part := range []string{"\r\n", "\t", "é"} {
		if !bytes.Contains(lines, []byte(part)) {
			t.Errorf("no %q in the lines", part)
		}
	}
}

// TestRunCaseCountsResults checks that failed and skipped cases never count as passed.
func TestRunCaseCountsResults(t *testing.T) {
	var out bytes.Buffer
	s := &Suite{Timeout: CaseTimeout, Only: regexp.MustCompile("^a"), Out: &out}
	for name, err := range map[string]error{
		"a/pass": nil, "a/fail": errors.New("broken"), "a/skip": fmt.Errorf("%w: no client", ErrSkip),
		"b/not-chosen": errors.New("never run"),
	} {
		s.runCase(t.Context(), Case{Name: name, Run: func(context.Context, *Suite) error { return err }})
	}
	if s.passed != 1 || s.failed != 1 || s.skipped != 1 || !strings.Contains(out.String(), "broken") {
		t.Errorf("%d passed, %d failed, %d skipped\n%s", s.passed, s.failed, s.skipped, out.String())
	}
}

func TestOnlyKafka(t *testing.T) {
	returning := func(err error) Func {
		return func(context.Context, *Suite) error { return err }
	}
	cases := []Case{
		{Name: "kafka/pass", NeedsKafka: true, Run: returning(nil)},
		{Name: "kafka/skip", NeedsKafka: true, Run: returning(ErrSkip)},
		{Name: "other/fail", Run: returning(errors.New("never run"))},
	}
	for _, c := range []struct {
		only  string
		tools *tools.Java
		want  string
	}{
		{"pass|fail", &tools.Java{}, "<nil>"},
		{"pass|skip", &tools.Java{}, "1 cases were skipped"},
		{"pass", nil, "1 cases were skipped"},
		{"other", &tools.Java{}, "no case ran"},
	} {
		s := New(t.TempDir(), io.Discard)
		s.Only = regexp.MustCompile(c.only)
		s.OnlyKafka = true
		s.Java = c.tools
		if got := fmt.Sprint(s.Run(t.Context(), cases)); !strings.Contains(got, c.want) {
			t.Errorf("-run %q: got %q, want %q", c.only, got, c.want)
		}
	}
}
