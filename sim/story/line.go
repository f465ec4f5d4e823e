package story

import (
	"fmt"
	"strings"
	"time"

	"odradek/core/kafka"
	"odradek/sim/fault"
)

// textMax is how long the text of one line gets.
const textMax = 150

// textOf is an event in the words of a story.
func (p *picker) textOf(i int) string {
	e := &p.events[i]
	text := e.Text
	switch e.Kind {
	case Question:
		text = p.exchange(i)
	case Fault:
		text = faultText(e)
	case Failure:
		text = "rule violated: " + p.failure.Rule
	}
	if len(text) > textMax {
		text = strings.ToValidUTF8(text[:textMax], "") + "..."
	}
	return text
}

// exchange is a request and its answer, as far as they are about the story's subject.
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
		answer := &p.events[e.Pair]
		said := p.partOf(answer)
		for _, subject := range []string{p.part, p.about} {
			said = strings.TrimSpace(strings.TrimPrefix(said, subject))
		}
		if said == "" {
			said = "response sent"
		}
		text += " -> " + said
		if answer.Until == kafka.Never {
			text += " (response lost)"
		}
	}
	if label := p.labels[i]; label != "" {
		text = label + ": " + text
	}
	return text
}

// partOf is what a message says of the story's subject.
func (p *picker) partOf(e *Event) string {
	if p.part != "" {
		if text := e.partAbout(p.part); text != "" {
			return text
		}
	}
	return e.partAbout(p.about)
}

// partAbout is what a message says of a subject, or "".
func (e *Event) partAbout(subject string) string {
	for i := range e.parts {
		if e.parts[i].subject == subject {
			return e.parts[i].String()
		}
	}
	return ""
}

// faultText returns the text of a fault with a short description after its name.
func faultText(e *Event) string {
	n := e.note
	kind, known := fault.ParseKind(n.Kind)
	if !known {
		return e.Text
	}
	doc, _, _ := strings.Cut(kind.Describe().Doc, ":")
	return n.Kind + " (" + doc + ")" + strings.TrimPrefix(e.Text, n.Kind)
}

// String tells the story in some 15 lines.
func (s *Story) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "Rule:      %s", s.Rule)
	if s.About != "" {
		fmt.Fprintf(&b, ", violated on %s", s.About)
	}
	fmt.Fprintf(&b, "\nExpected:  %s\nObserved:  %s\n\n", s.Expected, s.Came)
	for _, line := range s.Lines {
		node := line.Node
		if node == "" {
			node = "world"
		}
		fmt.Fprintf(&b, "%10s  %-17s %s\n", clock(line.At), node, line.Text)
	}
	return b.String()
}

// clock is a time since the run began, in seconds to a tenth of a millisecond.
func clock(at kafka.Instant) string {
	return fmt.Sprintf("%.4fs", time.Duration(at).Seconds())
}
