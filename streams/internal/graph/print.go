package graph

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// String lists each subtopology's nodes with their parents, topics and stores.
func (g *Graph) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "topology %s\n", g.Application)
	for _, s := range g.Globals {
		fmt.Fprintf(&b, "  global store %s <- topic %s\n", s.Name, s.Changelog)
	}
	for _, sub := range g.Subtopologies {
		fmt.Fprintf(&b, "  subtopology %d\n", sub.ID)
		for _, n := range sub.Nodes {
			fmt.Fprintf(&b, "    %d %s <-", n.ID, n.Kind)
			if n.Reads != nil && n.Reads.IsPattern() {
				fmt.Fprintf(&b, " topics matching %s", n.Reads.Name)
			} else if n.Reads != nil {
				fmt.Fprintf(&b, " topic %s", n.Reads.Name)
			}
			for _, parent := range n.Parents {
				fmt.Fprintf(&b, " %d", parent.ID)
			}
			if n.Writes != nil {
				fmt.Fprintf(&b, " -> topic %s", n.Writes.Name)
			}
			for _, s := range n.Stores {
				fmt.Fprintf(&b, " [store %s]", s.Name)
			}
			b.WriteByte('\n')
		}
	}
	return b.String()
}

// Mermaid returns a flowchart. Users' names appear only in quoted labels.
func (g *Graph) Mermaid() string {
	var shapes, edges strings.Builder
	var topics []string
	topic := func(name string) int {
		if !slices.Contains(topics, name) {
			topics = append(topics, name)
		}
		return slices.Index(topics, name)
	}
	for _, sub := range g.Subtopologies {
		fmt.Fprintf(&shapes, "  subgraph sub%d [\"subtopology %[1]d\"]\n", sub.ID)
		for _, n := range sub.Nodes {
			fmt.Fprintf(&shapes, "    n%d(%s)\n", n.ID, label(n.Kind))
			if n.Reads != nil {
				fmt.Fprintf(&edges, "  t%d --> n%d\n", topic(n.Reads.Name), n.ID)
			}
			for _, parent := range n.Parents {
				fmt.Fprintf(&edges, "  n%d --> n%d\n", parent.ID, n.ID)
			}
			if n.Writes != nil {
				fmt.Fprintf(&edges, "  n%d --> t%d\n", n.ID, topic(n.Writes.Name))
			}
			for _, s := range n.Stores {
				fmt.Fprintf(&edges, "  n%d -.- s%d\n", n.ID, slices.Index(g.Stores, s))
			}
		}
		shapes.WriteString("  end\n")
	}
	for i, s := range g.Stores {
		fmt.Fprintf(&shapes, "  s%d[(%s)]\n", i, label(s.Name))
		if s.Global {
			fmt.Fprintf(&edges, "  t%d --> s%d\n", topic(s.Changelog), i)
		}
	}
	for i, name := range topics {
		fmt.Fprintf(&shapes, "  t%d[/%s/]\n", i, label(name))
	}
	return "flowchart TD\n" + shapes.String() + edges.String()
}

// label quotes a name or a pattern, and escapes every character that may be markup.
func label(name string) string {
	text := `"`
	for _, r := range name {
		if unicode.IsLetter(r) || unicode.IsDigit(r) || r == '.' || r == '-' {
			text += string(r)
		} else {
			text += fmt.Sprintf("#%d;", r)
		}
	}
	return text + `"`
}
