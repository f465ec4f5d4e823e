package story

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"odradek/core/base/readable"
	"odradek/core/kafka"
	"odradek/sim/internal/directed"
	"odradek/sim/trace"
)

// Kind is the type of an event.
type Kind uint8

const (
	// Request is a request to a broker.
	Request Kind = iota
	// Response is a broker's response.
	Response
	// Disk is a disk operation.
	Disk
	// Note is an event that a program reported.
	Note
	// Fault is an injected fault or another action of the simulator.
	Fault
	// Process is one incarnation of a node's program.
	Process
	// Failure is the end of a failed run.
	Failure
)

// Event is an entry in a run's timeline.
type Event struct {
	Kind Kind
	// From and Until are its start and end. Until is kafka.Never for a lost message, and for an event
	// that lasted until the end of the run.
	From, Until kafka.Instant
	// Node is the event's origin. To is a message's destination.
	Node, To string
	// Text is a one-line summary. Detail optionally adds more lines. Both are safe to print.
	Text, Detail string
	// Subjects are the partitions, topics and groups involved, with their exact names.
	Subjects []string
	// Pair is the index of the matching event: the response if this is a request, and the request if
	// this is a response. It is -1 if there is none.
	Pair int
	// Failed is set for a disk error or a response with an error code.
	Failed bool

	// api names a message's API. parts summarises the message per subject.
	api   string
	parts []part
	// note is the source of a Fault or Note event.
	note *trace.Note
}

// Nodes lists the nodes of a recording: brokers first, then clients, each in start order.
func Nodes(r *trace.Recording) []string {
	var brokers, clients []string
	isServer := map[string]bool{}
	for _, c := range r.Connections {
		isServer[c.To] = true
	}
	for _, p := range r.Processes {
		switch {
		case slices.Contains(brokers, p.Node) || slices.Contains(clients, p.Node):
		case isServer[p.Node] || strings.HasPrefix(p.Node, "broker-"): // a follower only dials
			brokers = append(brokers, p.Node)
		default:
			clients = append(clients, p.Node)
		}
	}
	return append(brokers, clients...)
}

// Events converts a recording to a timeline in chronological order.
func Events(r *trace.Recording) []Event {
	all := messages(r)
	for i := range r.Disk {
		all = append(all, diskEvent(&r.Disk[i]))
	}
	for i := range r.Notes {
		all = append(all, noteEvent(&r.Notes[i]))
		if n := &r.Notes[i]; n.Kind == directed.Ends {
			extendFault(all, &n.Note)
		}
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

// sorted sorts events by time and updates their Pair indexes.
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
		Text: readable.Line(strings.TrimSpace(o.What + " " + o.File)), Failed: o.Failed}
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

// lasting matches a fault's duration in a note, such as "for 1.2s".
var lasting = regexp.MustCompile(`\bfor ([0-9.]+(?:ns|µs|ms|s|m|h)[0-9a-zµ.]*)`)

func noteEvent(n *trace.RecordedNote) Event {
	e := Event{Kind: Note, From: n.At, Until: n.At, Node: nodeOf(n.Who), Pair: -1,
		Text: n.Text(), note: &n.Note}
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

// extendFault makes a fault last until the note that ends it.
func extendFault(events []Event, end *trace.Note) {
	for i := range slices.Backward(events) {
		e := &events[i]
		if e.Kind == Fault && e.note.Who == end.Who && e.note.Kind+" "+e.note.Subject == end.Subject {
			e.Until = end.At
			return
		}
	}
}

// nodeOf returns the node part of a "node/shard" name.
func nodeOf(who string) string {
	node, _, _ := strings.Cut(who, "/")
	return node
}
