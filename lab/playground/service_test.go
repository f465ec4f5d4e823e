package playground

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"odradek/dev/testkit/suite"
	"odradek/lab/player"
)

const allLines = 1 << 20

func newTestService(t testing.TB, sessionsMax int) *Service {
	s := NewService(sessionsMax)
	t.Cleanup(s.Close)
	return s
}

func call(ctx context.Context, s *Service, r request) string {
	encoded, _ := json.Marshal(r) // it has only strings and a number
	return string(s.Handle(ctx, encoded))
}

func TestExamplesPassAndStepsEqualAReplay(t *testing.T) {
	all := examples()
	for _, e := range all[:suite.Size(1, len(all))] {
		t.Run(e.Name, func(t *testing.T) {
			whole := request{Op: "run", Text: e.Text, Line: allLines}
			result, err := play(t.Context(), whole, player.Options{})
			suite.NoError(t, err)
			if result.Outcome != player.Passed {
				t.Fatal(result.Summary(), result.Failures())
			}
			s := newTestService(t, 2)
			var stepped string
			for line := range strings.Count(e.Text, "\n") + 1 {
				stepped = call(t.Context(), s, request{Op: "run", Text: e.Text, Line: line})
			}
			if len(s.sessions.idle) != 1 {
				t.Errorf("the steps used %d sessions", len(s.sessions.idle))
			}
			if diff := cmp.Diff(call(t.Context(), NewService(0), whole), stepped); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestResponseDependsOnlyOnItsRequest(t *testing.T) {
	const setup = "nodes 1\ntopic t\nproducer p\n"
	s := newTestService(t, 2)
	check := func(text string) {
		r := request{Op: "run", Text: text, Line: allLines}
		if diff := cmp.Diff(call(t.Context(), NewService(0), r), call(t.Context(), s, r)); diff != "" {
			t.Errorf("%q: %s", text, diff)
		}
	}
	check("nodes 1\n")
	check("nodes 1\nseed 2\n")
	check(setup + "wait 1m")
	check(setup + "wait 1ms")
	check(setup + "wait 1ms\nwait lost == 1 within=1s")
	check(setup + "wait 1ms\nproduce p t a")
	var tabs sync.WaitGroup
	for tab := range 4 {
		tabs.Go(func() {
			check(setup)
			check(fmt.Sprintf("%sproduce p t %d", setup, tab))
		})
	}
	tabs.Wait()
	if len(s.sessions.idle) != 2 {
		t.Errorf("%d sessions are kept", len(s.sessions.idle))
	}
}

func TestOnlyTheAcknowledgedCopyOfARetryIsMarked(t *testing.T) {
	for want, text := range map[string]string{
		"[false true]": `nodes 1
			topic t
			producer p idempotent=false
			drop produce response
			produce p t a`,
		// The isolated leader has the first attempt at the same offset.
		"[false true true]": `nodes 3 controllers=1
			topic t
			producer p request-timeout=1s
			isolate broker-1
			produce p t a`,
	} {
		result, err := NewService(0).run(t.Context(), request{Text: text, Line: allLines})
		suite.NoError(t, err)
		var marks []bool
		for _, replica := range result.View.Partitions[0].Replicas {
			for _, record := range replica.Records {
				marks = append(marks, record.Acknowledged)
			}
		}
		if fmt.Sprint(marks) != want {
			t.Errorf("got the marks %v, want %s", marks, want)
		}
	}
}

func TestVerdict(t *testing.T) {
	for steps, want := range map[string]string{
		"wait 1ms":        `"failures":[]`,
		"hold produce":    "no effect",
		"kill 1\npause 1": "not running",
	} {
		r := request{Op: "verdict", Text: "nodes 1\n" + steps, Line: allLines}
		if got := call(t.Context(), NewService(0), r); !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", steps, got, want)
		}
	}
}

func TestErrors(t *testing.T) {
	s := newTestService(t, 1)
	for want, r := range map[string]request{
		"unknown operation": {Op: "fly"},
		"unknown task":      {Op: "check", Task: "0z"},
		`"line":3`:          {Op: "run", Text: "nodes 1\n\nfly"},
		`"line":1`:          {Op: "timeline", Text: "fly"},
		"at most 256 KiB":   {Op: "run", Text: strings.Repeat("#", RequestBytesMax)},
	} {
		if got := call(t.Context(), s, r); !strings.Contains(got, want) {
			t.Errorf("got %.200s, want %s", got, want)
		}
	}
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	got := call(cancelled, s, request{Op: "run", Text: "wait 50m", Line: 1})
	if !strings.HasPrefix(got, `{"error"`) {
		t.Errorf("a cancelled request got %.200s", got)
	}
}

// Rendering changes the lessons in place, so each catalog needs its own copy.
func TestProseIsRenderedOnceAndCompletely(t *testing.T) {
	newCatalog()
	for _, lesson := range newCatalog().Lessons {
		for _, html := range proseOf(&lesson) {
			if !strings.HasPrefix(*html, "<") || strings.Contains(*html, "raw HTML omitted") {
				t.Errorf("lesson %s has %q", lesson.ID, *html)
			}
		}
	}
}

func FuzzOutline(f *testing.F) {
	f.Add("", -1)
	f.Add("\ufeffnodes 1\r\n# a\r\nwait 1s", 2)
	f.Add(examples()[0].Text, 9)
	f.Fuzz(func(t *testing.T, text string, line int) {
		o, err := newOutline(request{Text: text, Line: line})
		if err != nil {
			return
		}
		prefix, err := newOutline(request{Text: o.through(o.Line), Line: line})
		want := o.Stops[:slices.Index(o.Stops, o.Line)+1]
		if err != nil || !slices.Equal(prefix.Stops, want) {
			t.Errorf("the prefix has the stops %v (%v), want %v", prefix.Stops, err, want)
		}
	})
}
