package playground

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"odradek/dev/testkit/suite"
	"odradek/lab/player"
	"odradek/lab/player/observe"
)

const replicated = "nodes 3\ntopic t\nproducer p\n"

// playStep returns the clips of a step, up to the first that meets a condition.
func playStep(t *testing.T, s *Service, text string, line int, until func(*clip) bool) []*clip {
	t.Helper()
	r := request{Text: text, Line: line, Speed: 4, Slow: true}
	var clips []*clip
	for {
		ctx, cancel := context.WithCancel(t.Context())
		next, err := s.playClip(ctx, r)
		cancel() // as an HTTP server does
		suite.NoError(t, err)
		clips = append(clips, next)
		if next.Done || until(next) {
			return clips
		}
		r.Elapsed = next.Elapsed
	}
}

func never(*clip) bool { return false }

func replayed(t *testing.T, text string) view {
	t.Helper()
	result, err := NewService(0).run(t.Context(), request{Text: text, Line: allLines})
	suite.NoError(t, err)
	return result.View
}

// checkHash finishes the only session of a service, and compares it with a run that is not watched.
func checkHash(t *testing.T, s *Service, text string) {
	t.Helper()
	if len(s.sessions.idle) != 1 {
		t.Fatalf("playing used %d sessions", len(s.sessions.idle))
	}
	got := s.sessions.idle[0].player.Finish(t.Context())
	want, err := play(t.Context(), request{Text: text, Line: allLines}, player.Options{})
	suite.NoError(t, err)
	if got.Report.Hash != want.Report.Hash {
		t.Errorf("the hash is %v after playing, and %v otherwise", got.Report.Hash, want.Report.Hash)
	}
	if diff := cmp.Diff(want.Story, got.Story); diff != "" {
		t.Error(diff)
	}
}

func TestPlayingChangesNoRun(t *testing.T) {
	all := examples()
	all = append(all[:suite.Size(3, len(all)-1)], example{Name: "repeat", Text: replicated + `
		bandwidth 1MB/s
		packet-loss 5%
		do
		produce p t a
		wait 100ms
		repeat 3
		random-faults 3s
		`})
	for _, e := range all {
		t.Run(e.Name, func(t *testing.T) {
			s := newTestService(t, 2)
			o := suite.Must(newOutline(request{Text: e.Text}))
			var last *clip
			for _, line := range o.Stops[1:] {
				for _, c := range playStep(t, s, e.Text, line, never) {
					if last != nil && c.Start != last.End {
						t.Fatalf("line %d: a clip ends at %v, and the next starts at %v", line, last.End, c.Start)
					}
					last = c
				}
			}
			if diff := cmp.Diff(replayed(t, e.Text), last.View); diff != "" {
				t.Error(diff)
			}
			checkHash(t, s, e.Text)
		})
	}
}

func TestAStepInProgressEndsWithoutAReplay(t *testing.T) {
	for _, step := range []string{"wait 10m", "produce p t a"} {
		s := newTestService(t, 2)
		text := replicated + "send p t first\n# A comment.\n" + step + "\n"
		hasBegun := func(c *clip) bool { return c.Elapsed > time.Millisecond }
		clips := playStep(t, s, text, allLines, hasBegun)
		last := clips[len(clips)-1]
		if last.Done || strings.HasPrefix(step, "wait") != (last.Shortened != "") {
			t.Fatalf("%s: done is %v, and the shortened step %q", step, last.Done, last.Shortened)
		}
		if last.Shortened != "" {
			text = strings.Replace(text, step, last.Shortened, 1)
			if diff := cmp.Diff(replayed(t, text), last.View); diff != "" {
				t.Error(diff)
			}
		}
		text += "kill broker-1\nwait 1s\n"
		suite.Must(s.run(t.Context(), request{Text: text, Line: allLines}))
		checkHash(t, s, text)
	}
}

func TestAClipDependsOnlyOnItsRequest(t *testing.T) {
	s := newTestService(t, 1)
	const text = replicated + "produce p t a\n"
	for _, elapsed := range []time.Duration{0, 3 * time.Millisecond, time.Millisecond, time.Second} {
		r := request{Op: "play", Text: text, Line: allLines, Elapsed: elapsed, Speed: 1, Slow: true}
		got := call(t.Context(), s, r)
		if diff := cmp.Diff(call(t.Context(), NewService(0), r), got); diff != "" {
			t.Errorf("from %v: %s", elapsed, diff)
		}
	}
}

func TestFlightsArriveWhenTheyAreDueAndSlowTime(t *testing.T) {
	const text = replicated + "latency 5ms jitter=5ms\nwatch any\nwatch any response\nproduce p t a\n"
	clips := playStep(t, newTestService(t, 1), text, allLines, never)
	last := clips[len(clips)-1]
	var notable []string
	shown := map[player.Flight]float64{}
	for _, c := range clips {
		for _, f := range c.Flights {
			if _, seen := shown[f]; !seen && !f.Routine {
				notable = append(notable, f.Kind+" "+f.Direction)
			}
			overlap := min(f.DueAt, c.End) - max(f.SentAt, c.Start)
			shown[f] += c.Millis * float64(overlap) / float64(c.End-c.Start)
		}
	}
	for f, millis := range shown {
		if f.DueAt > last.End {
			continue
		}
		arrival := fmt.Sprintf("receives from %s: %s %s", f.From, f.Kind, f.Direction)
		if !slices.ContainsFunc(last.View.Story, func(l player.Line) bool {
			return l.At == f.DueAt && l.Actor == f.To && strings.HasPrefix(l.Text, arrival)
		}) {
			t.Errorf("the story lacks the arrival of %+v", f)
		}
		if !f.Routine && millis < 60 { // half of flightTime, at speed 4
			t.Errorf("%+v is shown for %.0f ms", f, millis)
		}
	}
	for _, want := range []string{"produce request", "fetch response", "fetch request"} {
		if !slices.Contains(notable, want) {
			t.Errorf("%s is not among %q", want, notable)
		}
	}
}

func TestAnIdleClusterPlaysAtFullSpeed(t *testing.T) {
	clips := playStep(t, newTestService(t, 1), replicated+"wait 2s\nwait 3200ms\n", allLines, never)
	if len(clips) != 10 {
		t.Errorf("got %d clips, want 10", len(clips))
	}
}

func TestAnElectionStartsWhenATimerExpires(t *testing.T) {
	const text = "nodes 3\nisolate controller\nwait 10ms\nwait 5s\n"
	const candidate = "prospective"
	clips := playStep(t, newTestService(t, 1), text, allLines, never)
	first := clips[0].View
	deadline := time.Hour
	for i, state := range first.Raft {
		if (state.Timer == nil) != (first.Quorum.Voters[i].Role == "leader") {
			t.Fatalf("%+v has the timer %v", first.Quorum.Voters[i], state.Timer)
		}
		if state.Timer != nil {
			deadline = min(deadline, state.Timer.Deadline)
		}
	}
	for _, c := range clips {
		if strings.Contains(fmt.Sprint(c.View.Quorum), candidate) {
			// The clip ends with the first request, which waits for a connection.
			if late := c.End - deadline; late < 0 || late > 3*time.Millisecond {
				t.Errorf("the first timer expires at %v, and a pre-vote starts by %v", deadline, c.End)
			}
			break
		}
	}
	last := clips[len(clips)-1].View
	for i, state := range last.Raft {
		voter := last.Quorum.Voters[i]
		elected := slices.ContainsFunc(state.Entries, func(e observe.RaftEntry) bool {
			return e.Type == "LeaderChange" && e.Epoch == last.Quorum.Epoch
		})
		end := state.Entries[len(state.Entries)-1].Offset + 1
		if end != voter.LogEndOffset || elected == (voter.Node == first.Quorum.Leader) {
			t.Errorf("%+v has the log %+v", voter, state.Entries)
		}
	}
}

func TestPlayErrors(t *testing.T) {
	s := newTestService(t, 1)
	for want, r := range map[string]request{
		"select a step": {Text: "nodes 1\n", Speed: 1},
		"the speed":     {Text: "wait 1s\n"},
		"elapsed time":  {Text: "wait 1s\n", Speed: 1, Elapsed: -1},
		"not running":   {Text: "nodes 1\nkill 1\npause 1\n", Speed: 1},
		"timed out":     {Text: "nodes 1\nkill 1\nwait healthy within=1ms\n", Speed: 1},
	} {
		r.Op = "play"
		r.Line = allLines
		if got := call(t.Context(), s, r); !strings.Contains(got, want) {
			t.Errorf("got %.200s, want %s", got, want)
		}
	}
}
