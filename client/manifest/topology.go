package manifest

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// Topology is the part of an application's code that its state depends on. It omits stateless
// steps, and all lists are sorted, so the order of the code does not matter.
type Topology struct {
	Inputs   []string `json:"inputs,omitempty"`
	Patterns []string `json:"patterns,omitempty"`
	Globals  []string `json:"globalTables,omitempty"` // their topics
	Outputs  []string `json:"outputs,omitempty"`
	States   []State  `json:"states,omitempty"` // sorted by topic
	// Subtopologies lists the source topics, patterns and changelogs of each subtopology.
	Subtopologies [][]string `json:"subtopologies,omitempty"`
}

// State is a store or a repartition topic. Its topic identifies it, because a renamed store keeps
// its changelog.
type State struct {
	Name  string `json:"name"`
	Topic string `json:"topic"`
	// Format has no kind if the state was written without a manifest.
	Format Format `json:"format"`
	// Origins lists the inputs whose records it is derived from.
	Origins []string `json:"origins,omitempty"`
	// Direct lists the inputs that reach a store without being repartitioned, so that their producers
	// decide which partition holds a key.
	Direct []string `json:"direct,omitempty"`
	// Left lists the origins of the left side of a join of two streams.
	Left []string `json:"left,omitempty"`
	// Needs lists the inputs and changelogs whose every record the state must have seen to be right:
	// the topic of a table, or the stores of a table that is regrouped or copied.
	Needs []string `json:"needs,omitempty"`
}

// TableWriter is the Format.Writer of a store that keeps the latest value of each key.
const TableWriter = "table"

// IsStore reports whether s is a store, as opposed to a repartition topic.
func (s State) IsStore() bool { return strings.HasSuffix(s.Topic, changelogSuffix) }

// String returns the kind and the name, for messages.
func (s State) String() string {
	if s.IsStore() {
		return fmt.Sprintf("store %q", s.Name)
	}
	return fmt.Sprintf("repartition topic %q", s.Name)
}

// differences describes how next differs from s, and returns the highest severity.
func (s State) differences(next State) (texts []string, worst severity) {
	if s.Format.Kind == "" {
		return nil, harmless
	}
	texts, worst = s.Format.differences(next.Format)
	var text string
	switch moved := s.movedInput(next); {
	case !overlap(s.Origins, next.Origins):
		text = fmt.Sprintf("input %q -> %q", s.Origins, next.Origins)
	case len(s.Left) > 0 && !overlap(s.Left, next.Left):
		text = fmt.Sprintf("left input %q -> %q", s.Left, next.Left)
	case moved != "":
		text = fmt.Sprintf("a repartition step after input %q was added or removed, so keys may "+
			"belong to other partitions", moved)
	default:
		return texts, worst
	}
	return append(texts, text), max(worst, doubtful)
}

// movedInput returns an input that is repartitioned for only one of s and next, or "".
func (s State) movedInput(next State) string {
	for _, topic := range s.Origins {
		differs := slices.Contains(s.Direct, topic) != slices.Contains(next.Direct, topic)
		if differs && slices.Contains(next.Origins, topic) {
			return topic
		}
	}
	return ""
}

// State returns the state that a topic holds.
func (t *Topology) State(topic string) (State, bool) {
	if i := slices.IndexFunc(t.States, func(s State) bool { return s.Topic == topic }); i >= 0 {
		return t.States[i], true
	}
	return State{}, false
}

// Hash identifies the topology.
func (t *Topology) Hash() string { return hash(t) }

// HashOf identifies a subtopology, given its resources. Versions with equal hashes maintain the
// same state from the same sources, so a task can move between them in either direction.
func (t *Topology) HashOf(resources []string) string {
	parts := []any{resources}
	for _, topic := range resources {
		if s, ok := t.State(topic); ok {
			s.Format.Grace, s.Format.Retention, s.Format.TTL, s.Format.Fields = 0, 0, 0, ""
			parts = append(parts, s.Format)
		}
	}
	return hash(parts)
}

// Has reports whether a subtopology has this hash.
func (t *Topology) Has(hash string) bool {
	return slices.ContainsFunc(t.Subtopologies, func(r []string) bool { return t.HashOf(r) == hash })
}

// sameStates reports whether other has the same state, apart from harmless differences.
func (t *Topology) sameStates(other *Topology) bool {
	return slices.EqualFunc(t.States, other.States, func(a, b State) bool {
		_, worst := a.differences(b)
		return a.Topic == b.Topic && worst == harmless
	})
}

// regrouping returns why the tasks of t cannot run alongside those of next, or "".
func (t *Topology) regrouping(next *Topology) string {
	for _, resources := range t.Subtopologies {
		if next.Overlapping(resources) > 1 {
			return fmt.Sprintf("the subtopology of %q is split", resources)
		}
	}
	for _, resources := range next.Subtopologies {
		if t.Overlapping(resources) > 1 {
			return fmt.Sprintf("the subtopology of %q merges earlier ones", resources)
		}
	}
	return ""
}

// Overlapping counts the subtopologies that have one of the resources.
func (t *Topology) Overlapping(resources []string) (n int) {
	for _, other := range t.Subtopologies {
		if overlap(resources, other) {
			n++
		}
	}
	return n
}

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(s string) bool { return slices.Contains(b, s) })
}

func hash(value any) string {
	data, _ := json.Marshal(value) // marshalling strings and numbers cannot fail
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:8])
}
