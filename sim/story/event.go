package story

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"odradek/core/kafka"
	"odradek/sim/trace"
)

// Kind says what an event is.
type Kind uint8

const (
	// Question is a request to a broker.
	Question Kind = iota
	// Answer is a broker's response.
	Answer
	// Disk is an operation of a disk.
	Disk
	// Note is what a program told of itself.
	Note
	// Fault is a fault, or another thing that the world did.
	Fault
	// Process is one life of a node's program.
	Process
	// Failure is the end of a run that failed.
	Failure
)

// Event is one thing that happened.
type Event struct {
	Kind Kind
	// From and Until are when it began and ended. Until is kafka.Never for a message that was
	// lost, and for what lasted until the end of the run.
	From, Until kafka.Instant
	// Node is where it began, To where a message went.
	Node, To string
	// Text is one line, Detail more of them, or "".
	Text, Detail string
	// Subjects are the partitions, topics and groups that it is about.
	Subjects []string
	// Pair is the index of the answer to a question, and of the question to an answer, or -1.
	Pair int
	// Failed: it is a disk's error, or an answer with an error code.
	Failed bool

	// api names a message's API, and parts are what it says of its subjects.
	api   string
	parts []part
	// note is what a fault or a note was made of.
	note *trace.Note
}

// Nodes lists the nodes of a recording: brokers first, then clients in the order in which they
// started.
func Nodes(r *trace.Recording) []string {
	var brokers, clients []string
	asked := map[string]bool{}
	for _, c := range r.Connections {
		asked[c.To] = true
	}
	for _, p := range r.Processes {
		switch {
		case slices.Contains(brokers, p.Node) || slices.Contains(clients, p.Node):
		case asked[p.Node]:
			brokers = append(brokers, p.Node)
		default:
			clients = append(clients, p.Node)
		}
	}
	return append(brokers, clients...)
}

// Events retells a recording, in the order of time.
func Events(r *trace.Recording) []Event {
	all := messages(r)
	for i := range r.Disk {
		all = append(all, diskEvent(&r.Disk[i]))
	}
	for i := range r.Notes {
		all = append(all, noteEvent(&r.Notes[i]))
	}
	for i, p := range r.Processes {
		life := 1
		for _, before := range r.Processes[:i] {
			if before.Node == p.Node {
				life++
			}
		}
		all = append(all, Event{Kind: Process, From: p.From, Until: p.Until, Node: p.Node, Pair: -1,
			Text: fmt.Sprintf("process %d of %s", life, p.Node)})
	}
	return sorted(all)
}

// sorted puts events into the order of time, and their pairs with them.
func sorted(all []Event) []Event {
	order := make([]int, len(all))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(all[a].From, all[b].From) })
	place := make([]int, len(all))
	for to, from := range order {
		place[from] = to
	}
	result := make([]Event, len(all))
	for from, e := range all {
		if e.Pair >= 0 {
			e.Pair = place[e.Pair]
		}
		result[place[from]] = e
	}
	return result
}

func diskEvent(o *trace.DiskOperation) Event {
	e := Event{Kind: Disk, From: o.From, Until: o.Until, Node: nodeOf(o.Who), Pair: -1,
		Text: strings.TrimSpace(o.What + " " + o.File), Failed: o.Failed}
	switch {
	case o.What == "write" || o.What == "write through":
		e.Text += fmt.Sprintf(": %d bytes at %d", o.Bytes, o.Position)
	case o.Bytes > 0:
		e.Text += fmt.Sprintf(": %d bytes", o.Bytes)
	}
	if o.Failed {
		e.Text += " (failed)"
	}
	return e
}

// lasting finds how long a fault lasts: the world's notes tell it as "for 1.2s".
var lasting = regexp.MustCompile(`\bfor ([0-9.]+(?:ns|µs|ms|s|m|h)[0-9a-zµ.]*)`)

// longer is a duration with more digits than anybody reads.
var longer = regexp.MustCompile(`(\d\.\d\d)\d+(ns|µs|ms|s)\b`)

// short leaves digits out of the durations in a text.
func short(text string) string { return longer.ReplaceAllString(text, "$1$2") }

func noteEvent(n *trace.RecordedNote) Event {
	e := Event{Kind: Note, From: n.At, Until: n.At, Node: nodeOf(n.Who), Pair: -1,
		Text: short(n.Text()), note: &n.Note}
	if !n.Alarm {
		return e
	}
	e.Kind = Fault
	if n.Kind == "fails" {
		e.Kind, e.Failed = Failure, true
	}
	if match := lasting.FindStringSubmatch(n.Subject); match != nil {
		if d, err := time.ParseDuration(match[1]); err == nil {
			e.Until = n.At.Plus(d)
		}
	}
	return e
}

// nodeOf is the node of a shard, which is named "node/shard".
func nodeOf(who string) string {
	node, _, _ := strings.Cut(who, "/")
	return node
}
