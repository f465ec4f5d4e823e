package page

import (
	"encoding/json"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/campaign"
	"odradek/sim/story"
	"odradek/sim/trace"
)

// written performs a run and returns it with its page.
func written(t *testing.T, seed uint64) (*Run, string) {
	t.Helper()
	result := campaign.Do(sim.Config{Seed: seed, Faults: campaign.Everything(), Swarm: true,
		Record: true})
	run := &Run{Report: result.Report, Shape: result.Shape,
		Events: story.Events(result.Report.Recording)}
	run.Story = &story.Story{Rule: "a </script> in a rule", Lines: []story.Line{
		{Text: "Produce -> at offset 1", Events: []int{3}}}}
	var b strings.Builder
	if err := Write(&b, run); err != nil {
		t.Fatal(err)
	}
	return run, b.String()
}

// between returns the part of a page between two strings.
func between(t *testing.T, page, begin, end string) string {
	t.Helper()
	_, rest, found := strings.Cut(page, begin)
	inside, _, ended := strings.Cut(rest, end)
	if !found || !ended {
		t.Fatalf("the page has no %q up to %q", begin, end)
	}
	return inside
}

// The page contains every event, and summing the time deltas restores the times.
func TestPageHasTheEvents(t *testing.T) {
	run, page := written(t, 42)
	var d data
	text := between(t, page, `id="data">`, "</script>")
	if err := json.Unmarshal([]byte(text), &d); err != nil {
		t.Fatal(err)
	}
	if len(d.From) != len(run.Events) || d.Story.Rule != run.Story.Rule {
		t.Fatalf("%d events of %d, and the story %+v", len(d.From), len(run.Events), d.Story)
	}
	at := int64(0)
	for i := range run.Events {
		e := &run.Events[i]
		at += d.From[i]
		matches := d.Texts[d.Text[i]] == e.Text && d.Texts[d.Detail[i]] == e.Detail &&
			(e.Node == "" || d.Nodes[d.Node[i]] == e.Node) && (e.To == "" || d.Nodes[d.To[i]] == e.To)
		if at != int64(e.From) || !matches || e.Pair >= 0 && i+d.Pair[i] != e.Pair {
			t.Fatalf("event %d is %+v, and not so in the page", i, e)
		}
	}
}

// Only a run with an analysis has one in its data, which is what makes the page show it.
func TestPageHasTheAnalysis(t *testing.T) {
	run, page := written(t, suite.Size[uint64](42, 1))
	if strings.Contains(between(t, page, `id="data">`, "</script>"), `"analysis":`) {
		t.Error("a run without an analysis has one in its page")
	}
	run.Analysis = &Analysis{Points: []Point{{At: 5, Runs: 8, Same: 2}}, Until: 9,
		Needs: []Mark{{From: 3, To: 4, Label: "A", Text: "a </script> in a fault"}}}
	var b strings.Builder
	if err := Write(&b, run); err != nil {
		t.Fatal(err)
	}
	var d data
	err := json.Unmarshal([]byte(between(t, b.String(), `id="data">`, "</script>")), &d)
	if err != nil || !reflect.DeepEqual(d.Analysis, run.Analysis) {
		t.Errorf("got %+v (%v), want %+v", d.Analysis, err, run.Analysis)
	}
}

// The script opens the partition whose name equals the story's subject, so both have one form.
func TestNamesAreReadable(t *testing.T) {
	topic, recording := "\x1b"+strings.Repeat("x", 200), &trace.Recording{}
	recording.Partitions.Assign(0, kafka.TopicPartition{}, topic, trace.Assignment{})
	d := newData(&Run{Report: &sim.Report{Recording: recording},
		Story: &story.Story{About: topic + "-0"}})
	if want := `\x1bx{200}-0`; d.Story.About != want || d.Partitions[0].Name != want {
		t.Errorf("got subject %q and partition %q, want %q", d.Story.About, d.Partitions[0].Name, want)
	}
}

// A page references no external resources.
func TestPageIsOneFile(t *testing.T) {
	_, page := written(t, suite.Size[uint64](42, 1))
	for _, mark := range []string{styleMark, scriptMark, dataMark, titleMark} {
		if strings.Contains(page, mark) {
			t.Errorf("%s was not replaced", mark)
		}
	}
	for _, elsewhere := range []string{"src=", "href=", "@import", "url(", "fetch(", "://"} {
		if strings.Contains(page, elsewhere) {
			t.Errorf("the page has %q", elsewhere)
		}
	}
}

// Browsers refuse to run the page unless its policy has the hashes of the exact inline texts.
func TestPolicyAllowsScriptAndStyle(t *testing.T) {
	_, page := written(t, suite.Size[uint64](42, 1))
	policy := between(t, page, `"Content-Security-Policy" content="`, `"`)
	for _, want := range []string{
		"default-src 'none';",
		"script-src " + hashSource(between(t, page, `<script type="module">`, "</script>")) + ";",
		"style-src " + hashSource(between(t, page, "<style>", "</style>")) + ";",
	} {
		if !strings.Contains(policy, want) {
			t.Errorf("policy %q lacks %q", policy, want)
		}
	}
}

// The bundled modules share one scope, so no two may declare the same name. The linters cannot
// detect that, because they check each module separately.
func TestBundleDeclaresEachNameOnce(t *testing.T) {
	declared := map[string]bool{}
	declaration := regexp.MustCompile(`(?m)^(?:const|let|function|class) (\w+)`)
	for _, match := range declaration.FindAllStringSubmatch(bundle(), -1) {
		if declared[match[1]] {
			t.Errorf("%s is declared twice", match[1])
		}
		declared[match[1]] = true
	}
}
