package story

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/core/kafka"
	"odradek/core/order"
	"odradek/sim"
	"odradek/sim/trace"
)

// linesMax is how many events a story has: more is a log, and nobody reads it.
const linesMax = 12

// Story is a failure, told with the few events that matter.
type Story struct {
	// Rule, Expected and Came are the failure's.
	Rule, Expected, Came string
	// About names the partition, topic or group concerned, or is "".
	About string
	Lines []Line
}

// Line is one event of a story, or some that are alike.
type Line struct {
	At   kafka.Instant
	Node string
	Text string
	// Events are the indexes of what it tells.
	Events []int
}

// Weights of events in a story: what a failure is about comes first, then what ended processes,
// then other faults, then what else clients did there.
const (
	weightConcerned = 100
	weightProcess   = 60
	weightDisk      = 50
	weightFault     = 40
	weightCalm      = 30
	weightSubject   = 20
)

// picker looks for the events that matter.
type picker struct {
	events  []Event
	failure *sim.Failure
	record  *trace.Recording
	about   string
	// part is the partition that a group's failure is about, or "".
	part string
	// clients are those whose operations are concerned.
	clients []string
	// labels are the operations' numbers, by the index of their first request.
	labels map[int]string
	// begins is when the first of them did, and ends when the last was answered: what comes later
	// did not matter.
	begins, ends kafka.Instant
}

// Of tells the story of a failed and recorded run from its Events.
func Of(report *sim.Report, events []Event) *Story {
	f := report.Failure
	p := &picker{events: events, failure: f, record: report.Recording, about: f.About,
		labels: map[int]string{}, begins: f.At, ends: f.At}
	if p.about == "" {
		p.about = p.findSubject()
	} else if strings.HasPrefix(p.about, groupPrefix) {
		p.part = p.findSubject()
	}
	p.findCalls()
	s := &Story{Rule: f.Rule, Expected: f.Expected, Came: f.Came, About: p.about}
	s.Lines = p.pick()
	return s
}

// findSubject looks in a failure's words for something that messages were about.
func (p *picker) findSubject() string {
	best := ""
	for i := range p.events {
		for _, subject := range p.events[i].Subjects {
			if len(subject) > len(best) && subject != p.about && containsName(p.failure.Came, subject) {
				best = subject
			}
		}
	}
	return best
}

// containsName reports whether a text has a name that does not go on: "a-1" is not in "a-12".
func containsName(text, name string) bool {
	_, after, found := strings.Cut(text, name)
	return found && (after == "" || !strings.ContainsRune("-0123456789", rune(after[0])))
}

// findCalls finds the first request of each operation that is concerned.
func (p *picker) findCalls() {
	if len(p.failure.Calls) == 0 {
		p.clients, p.begins = []string{p.failure.Who}, 0
		return
	}
	last := kafka.Instant(0)
	for _, call := range p.failure.Calls {
		i := p.requestOf(&call)
		if i < 0 {
			continue
		}
		if p.labels[i] == "" {
			p.labels[i] = p.nameOf(call.Operation)
		}
		e := &p.events[i]
		p.clients = append(p.clients, call.Client)
		p.begins, last = min(p.begins, e.From), max(last, e.From)
		if e.Pair >= 0 {
			last = max(last, p.events[e.Pair].From)
		}
		if strings.HasPrefix(p.labels[i], "scan") {
			last = max(last, p.endOfScan(i))
		}
	}
	if last > 0 {
		p.ends = last
	}
}

// scanPause is how long a scan waits between its requests at most.
const scanPause = 100 * time.Millisecond

// endOfScan is when the last answer came that belongs to a scan: it asks again and again.
func (p *picker) endOfScan(first int) kafka.Instant {
	end, client := p.events[first].From, p.events[first].Node
	for i := first; i < len(p.events) && p.events[i].From < end.Plus(scanPause); i++ {
		e := &p.events[i]
		if e.Kind == Question && e.Node == client && e.Pair >= 0 && slices.Contains(e.Subjects, p.about) {
			end = p.events[e.Pair].From
		}
	}
	return end
}

// requestOf is the index of an operation's first request, or -1.
func (p *picker) requestOf(call *sim.Call) int {
	at := p.record.Stamped(call.Called)
	return slices.IndexFunc(p.events, func(e Event) bool {
		return e.Kind == Question && e.Node == call.Client && e.From >= at &&
			(slices.Contains(e.Subjects, p.about) || strings.HasPrefix(p.about, groupPrefix))
	})
}

// nameOf is how the failure's words call an operation, as "produce 12".
func (p *picker) nameOf(operation int) string {
	number := fmt.Sprint(operation)
	words := strings.FieldsFunc(p.failure.Came, func(r rune) bool {
		return strings.ContainsRune(" ,;:()", r)
	})
	for i := 1; i < len(words); i++ {
		if words[i] == number && !strings.Contains("offset at to is", words[i-1]) {
			return words[i-1] + " " + number
		}
	}
	return "operation " + number
}

// weight is how much an event matters; 0 leaves it out.
func (p *picker) weight(i int) int {
	e := &p.events[i]
	switch {
	case p.labels[i] != "":
		return weightConcerned
	case e.Kind == Failure:
		if len(p.labels) > 0 {
			return 0 // the last of the operations says it
		}
		return weightConcerned
	case e.From > p.ends || e.From < p.begins && len(p.labels) > 1:
		return 0
	case e.Kind == Question && slices.Contains(e.Subjects, p.about) && e.From >= p.begins:
		return weightSubject
	case e.Kind != Fault:
		return 0
	}
	switch kind, _, _ := strings.Cut(e.note.Kind, "."); {
	case kind == "calm":
		return weightCalm
	case kind == "disk":
		return weightDisk
	case kind != "network":
		return weightProcess
	case slices.Contains(p.clients, e.Node) && !p.betweenClients(e):
		return weightFault
	}
	return 0
}

// betweenClients reports whether a fault harms a link that nothing is sent over: it is told as "to"
// a node, and nobody asks that node.
func (p *picker) betweenClients(e *Event) bool {
	words := strings.Fields(e.note.Subject)
	return len(words) > 1 && words[0] == "to" &&
		!slices.ContainsFunc(p.record.Connections, func(c trace.Connection) bool {
			return c.From == e.Node && c.To == words[1] || c.From == words[1] && c.To == e.Node
		})
}

// candidate is a line that a story may have.
type candidate struct {
	Line
	weight int
}

// pick takes the lines with the highest weights, and of equal ones the latest.
func (p *picker) pick() []Line {
	var all []candidate
	for i := range p.events {
		w := p.weight(i)
		if w == 0 {
			continue
		}
		e := &p.events[i]
		one := candidate{Line{e.From, e.Node, p.textOf(i), []int{i}}, w}
		same := slices.IndexFunc(all, func(c candidate) bool {
			return w != weightConcerned && c.weight == w && p.alike(c.Events[0], i)
		})
		if same >= 0 {
			one.Events = append(all[same].Events, i)
			all = slices.Delete(all, same, same+1)
		}
		all = append(all, one)
	}
	shown := slices.Clone(all)
	order.SortStable(shown, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(b.weight, a.weight), cmp.Compare(b.At, a.At))
	})
	shown = shown[:min(len(shown), linesMax)]
	order.SortStable(shown, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.Events[0], b.Events[0]))
	})
	lines := make([]Line, len(shown))
	for i, c := range shown {
		lines[i] = c.Line
		if n := len(c.Events); n > 1 {
			lines[i].Text += fmt.Sprintf(" (last of %d occurrences)", n)
		}
	}
	return lines
}

// alike reports whether two events make one line: the same thing happened to the same node.
func (p *picker) alike(a, b int) bool {
	one, other := &p.events[a], &p.events[b]
	if one.Node != other.Node || one.Kind != other.Kind {
		return false
	}
	if one.Kind == Fault {
		return one.note.Kind == other.note.Kind
	}
	return p.textOf(a) == p.textOf(b)
}
