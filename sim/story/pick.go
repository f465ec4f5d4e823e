package story

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/core/base/readable"
	"odradek/core/kafka"
	"odradek/core/order"
	"odradek/sim"
	"odradek/sim/trace"
)

// linesMax limits the events in a story, to keep it readable.
const linesMax = 12

// Story explains a failure with the few events that matter.
type Story struct {
	// Rule, Expected and Came are those of the sim.Failure, made safe to print.
	Rule, Expected, Came string
	// About is the exact name of the affected partition, topic or group, or is empty.
	About string
	Lines []Line
}

// Line describes one event, or several similar ones.
type Line struct {
	At   kafka.Instant
	Node string
	Text string
	// Events are the indexes of the events that the line describes.
	Events []int
}

// An event's weight is its priority for inclusion in the story. The operations involved in the
// failure come first, then process faults, other faults, and other client requests on the same
// subject.
const (
	weightConcerned = 100
	weightProcess   = 60
	weightDisk      = 50
	weightFault     = 40
	weightCalm      = 30
	weightSubject   = 20
)

// picker selects the events for a story.
type picker struct {
	events  []Event
	failure *sim.Failure
	record  *trace.Recording
	about   string
	// part is the partition that the failure's text mentions, if the failure is about a group.
	// Otherwise it is "".
	part string
	// clients are the clients whose operations are involved in the failure.
	clients []string
	// labels holds a name for each operation involved in the failure, keyed by the event index of its
	// first request.
	labels map[int]string
	// begins is the time of the first request of the operations involved in the failure, and ends is
	// the time of their last response. Events after ends are left out of the story.
	begins, ends kafka.Instant
}

// Of builds the story of a failed, recorded run from its Events.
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
	s := &Story{Rule: f.Rule, Expected: readable.Text(f.Expected), Came: readable.Text(f.Came),
		About: p.about}
	s.Lines = p.pick()
	return s
}

// findSubject returns the longest name of a partition, topic or group that occurs both in a message
// and in the failure's text. It skips p.about.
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

// containsName reports whether text contains name as a whole: "a-12" does not contain "a-1".
func containsName(text, name string) bool {
	_, after, found := strings.Cut(text, name)
	return found && (after == "" || !strings.ContainsRune("-0123456789", rune(after[0])))
}

// findCalls finds the first request of each operation involved in the failure, and sets labels,
// clients, begins and ends.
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

// scanPause is the longest pause between the requests of one scan.
const scanPause = 100 * time.Millisecond

// endOfScan returns the time of the last response in a scan, which consists of many requests.
func (p *picker) endOfScan(first int) kafka.Instant {
	end, client := p.events[first].From, p.events[first].Node
	for i := first; i < len(p.events) && p.events[i].From < end.Plus(scanPause); i++ {
		e := &p.events[i]
		if e.Kind == Request && e.Node == client && e.Pair >= 0 && slices.Contains(e.Subjects, p.about) {
			end = p.events[e.Pair].From
		}
	}
	return end
}

// requestOf returns the index of an operation's first request, or -1.
func (p *picker) requestOf(call *sim.Call) int {
	at := p.record.Stamped(call.Called)
	return slices.IndexFunc(p.events, func(e Event) bool {
		return e.Kind == Request && e.Node == call.Client && e.From >= at &&
			(slices.Contains(e.Subjects, p.about) || strings.HasPrefix(p.about, groupPrefix))
	})
}

// nameOf returns the name that the failure's text uses for an operation, such as "produce 12".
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

// weight returns an event's priority, or 0 to omit it.
func (p *picker) weight(i int) int {
	e := &p.events[i]
	switch {
	case p.labels[i] != "":
		return weightConcerned
	case e.Kind == Failure:
		if len(p.labels) > 0 {
			return 0 // the last operation's line already shows the failure
		}
		return weightConcerned
	case e.From > p.ends || e.From < p.begins && len(p.labels) > 1:
		return 0
	case e.Kind == Request && slices.Contains(e.Subjects, p.about) && e.From >= p.begins:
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

// betweenClients reports whether a fault affects a link that no connection uses, such as a link
// between two clients. The fault's note names the other end as "to NODE".
func (p *picker) betweenClients(e *Event) bool {
	words := strings.Fields(e.note.Subject)
	return len(words) > 1 && words[0] == "to" &&
		!slices.ContainsFunc(p.record.Connections, func(c trace.Connection) bool {
			return c.From == e.Node && c.To == words[1] || c.From == words[1] && c.To == e.Node
		})
}

// candidate is a possible line of the story.
type candidate struct {
	Line
	weight int
}

// pick selects the lines with the highest weights, preferring later ones on a tie.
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

// alike reports whether two events have the same node and content, and so share a line.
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
