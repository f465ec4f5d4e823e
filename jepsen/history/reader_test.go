package history_test

import (
	"bytes"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"odradek/dev/testkit/suite"
	"odradek/jepsen/history"
	"odradek/jepsen/history/checker"
)

func frozenSample() string { return string(suite.Must(os.ReadFile("testdata/version1.jsonl"))) }

func readAll(text string) (events []history.Event, err error) {
	err = history.Read(strings.NewReader(text), func(e history.Event) error {
		events = append(events, e)
		return nil
	})
	return events, err
}

func checkText(t *testing.T, text string) (*checker.Report, error) {
	events, err := readAll(text)
	if err != nil {
		return nil, err
	}
	return checker.Check(t.Context(), events, checker.Options{})
}

func TestVersion1KeepsItsMeaning(t *testing.T) {
	windows := "\uFEFF" + strings.ReplaceAll(frozenSample(), "\n", "\r\n")
	for _, text := range []string{frozenSample(), windows, strings.TrimSpace(frozenSample())} {
		report := suite.Must(checkText(t, text))
		want := checker.Records{
			Acknowledged: 12, Read: 4, Lost: 2, Removed: 5, Uncommitted: 1, Retried: 1,
		}
		if report.Result != checker.Pass || report.Records != want {
			t.Fatalf("%+v", report)
		}
	}
}

func TestWrittenEventsAreReadBack(t *testing.T) {
	events := suite.Must(readAll(frozenSample()))
	var file bytes.Buffer
	suite.NoError(t, history.Write(&file, "sample", events[1:len(events)-1]))
	again := suite.Must(readAll(file.String()))
	if diff := cmp.Diff(events, again, cmpopts.IgnoreFields(history.Event{}, "Line")); diff != "" {
		t.Fatal(diff)
	}
}

func TestTruncatedFilesAreUndecided(t *testing.T) {
	text := strings.TrimSpace(frozenSample())
	for length := 0; length < len(text); length += suite.Size(7, 1) {
		report, err := checkText(t, text[:length])
		if err != nil || report.Result != checker.Undecided {
			t.Fatalf("%d bytes: %v, %+v", length, err, report)
		}
	}
}

func TestMistakesNameTheirLine(t *testing.T) {
	const first = `{"type":"invoke","process":1,"f":"poll","time":5}` + "\n"
	for line, want := range map[string]string{
		`{'type': 'ok'}`:      "invalid JSON",
		`{`:                   "on one line",
		`[{"type":"ok"}]`:     "one JSON object per line",
		"\xff\xfe{\x00":       "UTF-8",
		`{"ofset":1}`:         `"ofset": unknown`,
		`{"end":1,"end":2}`:   "given twice",
		`{"offset":1.5}`:      "expected an integer",
		`{"records":["a"]}`:   "expected [offset, value]",
		`{"type":"okay"}`:     `"type" must be`,
		`{"type":"header"}`:   "must be the first",
		`{"x":1,"version":2}`: "format version 2",

		`{"type":"ok","process":2}`:                   "completes nothing",
		`{"type":"ok","process":1,"time":4}`:          `"time" decreases`,
		`{"type":"ok","process":1,"value":[[0,"a"]]}`: `cannot have "value"`,
		`{"type":"ok","process":1,"partition":3}`:     `"partition" differs`,
		`{"type":"ok","process":1,"stale":true}`:      `type "topic"`,
		`{"type":"invoke","process":1,"f":"poll"}`:    "operation of line 1",
		`{"type":"invoke","process":2,"f":"send"}`:    `needs "value"`,
		`{"type":"invoke","process":2,"f":"commit"}`:  `needs "txn"`,

		`{"type":"invoke","process":2,"f":"poll","topic_id":"A"}`: "or in none",
	} {
		_, err := checkText(t, first+line+"\n")
		if err == nil || !strings.HasPrefix(err.Error(), "line 2: ") ||
			!strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", line, err, want)
		}
	}
}

func FuzzRead(f *testing.F) {
	for part := range strings.SplitSeq(frozenSample(), "\n\n") {
		f.Add(part)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if report, err := checkText(t, text); err == nil {
			suite.NoError(t, report.WriteText(io.Discard), report.WritePage(io.Discard))
		}
	})
}
