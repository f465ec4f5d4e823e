package page

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/kafka"
	"odradek/sim/story"
)

// data is a run as model.js reads it. Events are columns of equal length, as that is half as long
// as a list of objects; their texts are indexes into Texts.
type data struct {
	// Seed is text, since a script's numbers have 53 bits.
	Seed    string `json:"seed"`
	Verdict string `json:"verdict"`
	Hash    string `json:"hash"`
	Shape   string `json:"shape"`
	// End is how long the run was, in nanoseconds like all times here.
	End int64 `json:"end"`
	// Nodes are the lanes: first Brokers brokers, then clients, and last the world.
	Nodes   []string `json:"nodes"`
	Brokers int      `json:"brokers"`
	Texts   []string `json:"texts"`

	// From are times since the event before, Lasts how long events lasted: -1 for what was lost
	// or had no end.
	From  []int64 `json:"from"`
	Lasts []int64 `json:"lasts"`
	// Kind is a story.Kind.
	Kind []int `json:"kind"`
	Node []int `json:"node"`
	// To is where a message went, -1 for another event.
	To     []int `json:"to"`
	Text   []int `json:"text"`
	Detail []int `json:"detail"`
	// Pair is how far away the answer to a question is, or the question to an answer; 0 for none.
	Pair []int `json:"pair"`
	// Failed lists the indexes of events that are errors.
	Failed []int `json:"failed"`

	Partitions []partition `json:"partitions"`
	// SampledUntil is when the partition histories reached their size limit, or -1.
	SampledUntil int64 `json:"sampledUntil"`

	Story *told `json:"story,omitempty"`
}

// told is a failure's story.
type told struct {
	Rule     string     `json:"rule"`
	Expected string     `json:"expected"`
	Came     string     `json:"came"`
	About    string     `json:"about"`
	Lines    []toldLine `json:"lines"`
}

type toldLine struct {
	At     int64  `json:"at"`
	Node   string `json:"node"`
	Text   string `json:"text"`
	Events []int  `json:"events"`
}

// world is the lane of what belongs to no node.
const world = "world"

func newData(run *Run) *data {
	r := run.Report
	d := &data{Seed: fmt.Sprint(r.Seed), Verdict: r.Verdict(), Hash: r.Hash, Shape: run.Shape,
		End: int64(r.Simulated), Nodes: append(story.Nodes(r.Recording), world), Failed: []int{}}
	for i := range run.Events {
		if e := &run.Events[i]; e.Kind == story.Question {
			d.Brokers = max(d.Brokers, 1+slices.Index(d.Nodes, e.To))
		}
	}
	texts := interned{index: map[string]int{}}
	texts.add("")
	before := kafka.Instant(0)
	for i := range run.Events {
		d.add(&run.Events[i], i, before, &texts)
		before = run.Events[i].From
	}
	d.Partitions, d.SampledUntil = newPartitions(&r.Recording.Partitions, &texts), -1
	if p := &r.Recording.Partitions; p.Full {
		d.SampledUntil = int64(p.FullAt)
	}
	d.Texts = texts.list
	if s := run.Story; s != nil {
		d.Story = &told{Rule: s.Rule, Expected: s.Expected, Came: s.Came, About: s.About,
			Lines: []toldLine{}}
		for _, line := range s.Lines {
			d.Story.Lines = append(d.Story.Lines,
				toldLine{int64(line.At), line.Node, strings.ReplaceAll(line.Text, "->", "→"), line.Events})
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

// lane is the index of a node, or that of the world.
func (d *data) lane(node string) int {
	if i := slices.Index(d.Nodes, node); i >= 0 {
		return i
	}
	return len(d.Nodes) - 1
}

// interned keeps each text once.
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
