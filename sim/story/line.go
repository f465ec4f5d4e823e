package story

import (
	"fmt"
	"strings"
	"time"

	"odradek/core/base/readable"
	"odradek/core/kafka"
	"odradek/sim/fault"
)

// textMax limits the length of a line.
const textMax = 150

// textOf returns the story line for an event.
func (p *picker) textOf(i int) string {
	e := &p.events[i]
	switch e.Kind {
	case Request:
		return truncate(p.exchange(i))
	case Fault:
		return faultText(e)
	case Failure:
		return "rule violated: " + p.failure.Rule
	}
	return truncate(e.Text)
}

func truncate(text string) string {
	if len(text) > textMax {
		return strings.ToValidUTF8(text[:textMax], "") + "..."
	}
	return text
}

// exchange summarises the parts of a request and its response that concern the story's subject.
func (p *picker) exchange(i int) string {
	e := &p.events[i]
	text := e.api
	if about := p.partOf(e); about != "" {
		text += " " + about
	}
	switch {
	case e.Until == kafka.Never:
		text += " -> request lost"
	case e.Pair < 0:
		text += " -> no response"
	default:
		response := &p.events[e.Pair]
		summary := p.partOf(response)
		for _, subject := range []string{p.part, p.about} {
			summary = strings.TrimSpace(strings.TrimPrefix(summary, readable.Line(subject)))
		}
		if summary == "" {
			summary = "response sent"
		}
		text += " -> " + summary
		if response.Until == kafka.Never {
			text += " (response lost)"
		}
	}
	if label := p.labels[i]; label != "" {
		text = label + ": " + text
	}
	return text
}

// partOf summarises the part of a message that concerns the story's subject.
func (p *picker) partOf(e *Event) string {
	if p.part != "" {
		if text := e.partAbout(p.part); text != "" {
			return text
		}
	}
	return e.partAbout(p.about)
}

// partAbout summarises the part of a message that concerns subject, or returns "".
func (e *Event) partAbout(subject string) string {
	for i := range e.parts {
		if e.parts[i].subject == subject {
			return e.parts[i].String()
		}
	}
	return ""
}

// faultText returns the text of a fault with a short description after its name. The description
// does not count towards textMax, so that it never displaces the fault's parameters.
func faultText(e *Event) string {
	n, text := e.note, truncate(e.Text)
	kind, known := fault.ParseKind(n.Kind)
	if !known {
		return text
	}
	doc, _, _ := strings.Cut(kind.Describe().Doc, ":")
	return n.Kind + " (" + doc + ")" + strings.TrimPrefix(text, n.Kind)
}

// String formats the story in about 15 lines.
func (s *Story) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "Rule:      %s", s.Rule)
	if s.About != "" {
		fmt.Fprintf(&b, ", violated on %s", readable.Line(s.About))
	}
	fmt.Fprintf(&b, "\nExpected:  %s\nObserved:  %s\n\n", s.Expected, s.Came)
	for _, line := range s.Lines {
		node := line.Node
		if node == "" {
			node = "world"
		}
		fmt.Fprintf(&b, "%10s  %-17s %s\n", readable.Seconds(time.Duration(line.At), 4), node,
			line.Text)
	}
	return b.String()
}
