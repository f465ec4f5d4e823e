package story_test

import (
	"slices"
	"strings"
	"testing"

	"odradek/core/kafka"
	"odradek/sim"
	"odradek/sim/campaign"
	"odradek/sim/story"
)

// seed selects a run in which several clients write and read, and a broker crashes.
const seed = 7

// recorded performs a run with a recording.
func recorded(t *testing.T) (*sim.Report, []story.Event) {
	t.Helper()
	c := sim.Config{Seed: seed, Faults: campaign.Everything(), Swarm: true, Record: true}
	r := campaign.Do(c).Report
	return r, story.Events(r.Recording)
}

func TestRecordingChangesNothing(t *testing.T) {
	r, _ := recorded(t)
	plain := campaign.Do(sim.Config{Seed: seed, Faults: campaign.Everything(), Swarm: true}).Report
	if plain.Hash != r.Hash || plain.Recording != nil {
		t.Fatalf("with a recording the hash is %s, without one %s", r.Hash, plain.Hash)
	}
}

func TestEventsAreOrderedAndPaired(t *testing.T) {
	r, events := recorded(t)
	if nodes := story.Nodes(r.Recording); nodes[0] != "broker-1" || len(nodes) < 5 {
		t.Errorf("the nodes are %q", nodes)
	}
	seen := map[story.Kind]int{}
	for i := range events {
		e := &events[i]
		seen[e.Kind]++
		if i > 0 && e.From < events[i-1].From || e.Until < e.From {
			t.Fatalf("event %d is out of order: %+v", i, e)
		}
		if e.Pair >= 0 && (events[e.Pair].Pair != i || events[e.Pair].Node != e.To) {
			t.Fatalf("%+v has the pair %+v", e, events[e.Pair])
		}
	}
	for kind := story.Request; kind < story.Failure; kind++ {
		if seen[kind] == 0 {
			t.Errorf("there is no event of kind %d", kind)
		}
	}
	if seen[story.Response]*10 < seen[story.Request]*8 {
		t.Errorf("%d responses to %d requests", seen[story.Response], seen[story.Request])
	}
}

// acknowledged returns the index of a successful single-partition Produce request, or -1.
func acknowledged(events []story.Event) int {
	return slices.IndexFunc(events, func(e story.Event) bool {
		return e.Kind == story.Request && e.Pair >= 0 && len(e.Subjects) == 1 &&
			strings.HasPrefix(e.Text, "Produce") && strings.Contains(events[e.Pair].Text, "at offset")
	})
}

// The story of a failed produce contains that request, the broker's crashes, and little else.
func TestStorySelectsRelevantEvents(t *testing.T) {
	r, events := recorded(t)
	at := acknowledged(events)
	if at < 0 {
		t.Fatal("no produce was acknowledged")
	}
	e := &events[at]
	stamp := slices.Index(r.Recording.Stamps, e.From) + 1
	r.Failure = &sim.Failure{At: kafka.Instant(r.Simulated), Who: "check", Rule: "kept",
		Expected: "What was acknowledged is there.", Came: "produce 7 is not there",
		About: e.Subjects[0],
		Calls: []sim.Call{{Operation: 7, Client: e.Node, Called: int64(stamp)}}}
	text := story.Of(r, events).String()
	for _, part := range []string{"kept, violated on " + e.Subjects[0], r.Failure.Expected,
		r.Failure.Came, "produce 7: Produce v", "-> at offset"} {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing in\n%s", part, text)
		}
	}
	if lines := strings.Count(text, "\n"); lines > 16 {
		t.Errorf("report is too long (%d lines):\n%s", lines, text)
	}
	// If the failure names no operation, the story shows the events before the failure. They must
	// include the broker's restart.
	r.Failure.Calls, r.Failure.About = nil, ""
	if text = story.Of(r, events).String(); !strings.Contains(text, "broker-1          restarts") {
		t.Errorf("the broker's restart is missing from\n%s", text)
	}
}
