package page

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/base/readable"
	"odradek/core/kafka"
	"odradek/sim/story"
)

// data is the JSON that model.js reads. Events are stored as parallel columns, which is half the
// size of a list of objects. The Text and Detail columns hold indexes into Texts.
type data struct {
	// Seed is a string, because JavaScript numbers have only 53 bits of precision.
	Seed    string `json:"seed"`
	Title   string `json:"title"`
	Verdict string `json:"verdict"`
	Hash    string `json:"hash"`
	Shape   string `json:"shape"`
	// End is the run's duration. All times are in nanoseconds.
	End int64 `json:"end"`
	// Nodes names the timeline's lanes. The first Brokers entries are brokers. The clients follow, and
	// the last lane, "world", holds the events that belong to no node.
	Nodes   []string `json:"nodes"`
	Brokers int      `json:"brokers"`
	Texts   []string `json:"texts"`

	// From holds each event's start time, relative to the previous event's. Lasts holds the event's
	// duration, or -1 if it is a lost message or never ended.
	From  []int64 `json:"from"`
	Lasts []int64 `json:"lasts"`
	// Kind is a story.Kind.
	Kind []int `json:"kind"`
	Node []int `json:"node"`
	// To is a message's destination lane, or -1 for other events.
	To     []int `json:"to"`
	Text   []int `json:"text"`
	Detail []int `json:"detail"`
	// Pair links requests and responses: event i's counterpart is event i+Pair[i]. It is 0 for an
	// event without one.
	Pair []int `json:"pair"`
	// Failed lists the indexes of events that are errors.
	Failed []int `json:"failed"`

	Partitions []partition `json:"partitions"`
	// SampledUntil is the time at which recording of the partition histories stopped because they
	// reached their size limit, or -1 if they never did.
	SampledUntil int64 `json:"sampledUntil"`

	Story    *failureStory `json:"story,omitempty"`
	Analysis *Analysis     `json:"analysis,omitempty"`
}

// failureStory is the JSON form of a story.Story.
type failureStory struct {
	Rule     string      `json:"rule"`
	Expected string      `json:"expected"`
	Came     string      `json:"came"`
	About    string      `json:"about"`
	Lines    []storyLine `json:"lines"`
}

type storyLine struct {
	At     int64  `json:"at"`
	Node   string `json:"node"`
	Text   string `json:"text"`
	Events []int  `json:"events"`
}

// world is the lane for events that belong to no node.
const world = "world"

func newData(run *Run) *data {
	r := run.Report
	d := &data{Seed: fmt.Sprint(r.Seed), Verdict: r.Verdict(), Hash: r.Hash, Shape: run.Shape,
		End: int64(r.Simulated), Nodes: append(story.Nodes(r.Recording), world), Failed: []int{}}
	for i := range run.Events {
		if e := &run.Events[i]; e.Kind == story.Request {
			d.Brokers = max(d.Brokers, 1+slices.Index(d.Nodes, e.To))
		}
	}
	for strings.HasPrefix(d.Nodes[d.Brokers], "broker-") { // a follower may receive no request
		d.Brokers++
	}
	texts := interned{index: map[string]int{}}
	texts.add("")
	before := kafka.Instant(0)
	for i := range run.Events {
		d.add(&run.Events[i], i, before, &texts)
		before = run.Events[i].From
	}
	d.Title = run.title()
	d.Partitions = newPartitions(&r.Recording.Partitions, run.Events, &texts)
	d.SampledUntil = -1
	if p := &r.Recording.Partitions; p.Full {
		d.SampledUntil = int64(p.FullAt)
	}
	d.Texts, d.Analysis = texts.list, run.Analysis
	if s := run.Story; s != nil {
		d.Story = &failureStory{Rule: s.Rule, Expected: s.Expected, Came: s.Came,
			About: readable.Line(s.About), Lines: []storyLine{}}
		for _, line := range s.Lines {
			d.Story.Lines = append(d.Story.Lines,
				storyLine{int64(line.At), line.Node, strings.ReplaceAll(line.Text, "->", "→"), line.Events})
		}
	}
	return d
}

// add appends an event to every column.
func (d *data) add(e *story.Event, index int, before kafka.Instant, texts *interned) {
	lasts, pair, to := int64(-1), 0, -1
	if e.Until != kafka.Never {
		lasts = int64(e.Until - e.From)
	}
	if e.Pair >= 0 {
		pair = e.Pair - index
	}
	if e.To != "" {
		to = d.lane(e.To)
	}
	d.From = append(d.From, int64(e.From-before))
	d.Lasts = append(d.Lasts, lasts)
	d.Kind = append(d.Kind, int(e.Kind))
	d.Node = append(d.Node, d.lane(e.Node))
	d.To = append(d.To, to)
	d.Text = append(d.Text, texts.add(e.Text))
	d.Detail = append(d.Detail, texts.add(e.Detail))
	d.Pair = append(d.Pair, pair)
	if e.Failed {
		d.Failed = append(d.Failed, index)
	}
}

// lane returns a node's lane, or the world's if the node is unknown.
func (d *data) lane(node string) int {
	if i := slices.Index(d.Nodes, node); i >= 0 {
		return i
	}
	return len(d.Nodes) - 1
}

// interned is a deduplicated string table.
type interned struct {
	index map[string]int
	list  []string
}

func (t *interned) add(text string) int {
	i, known := t.index[text]
	if !known {
		i = len(t.list)
		t.index[text] = i
		t.list = append(t.list, text)
	}
	return i
}
