package historytest

import (
	"strings"
	"testing"

	"odradek/jepsen/history"
	"odradek/jepsen/history/checker"
)

// Expect fails the test unless the text of a history has the wanted result, and contains all parts.
func Expect(t *testing.T, text string, want checker.Result, parts ...string) {
	t.Helper()
	source := func(visit func(history.Event) error) error {
		return history.Read(strings.NewReader(text), visit)
	}
	header, _, _ := strings.Cut(text, "\n")
	report, err := checker.CheckSource(t.Context(), source, checker.Options{})
	if err != nil {
		t.Fatalf("%s: %v", header, err)
	}
	if report.Result != want {
		t.Errorf("%s: got %s, want %s", header, report.Result, want)
		_ = report.WriteText(t.Output())
	}
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%s: the history lacks %s", header, part)
		}
	}
}
