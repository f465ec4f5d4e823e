package graph

import (
	"cmp"
	"slices"
	"strings"
)

// Declared returns the node of the declared topology for which n stands.
func (g *Graph) Declared(n *Node) *Node { return g.declared.nodes[n.ID] }

// FeedsRows reports whether a delete that n emits can reach something that may hold its row: a
// table, also behind a join of streams, a processor or a user's topic. The node must be a declared
// one.
func (n *Node) FeedsRows() bool {
	return slices.ContainsFunc(n.ends((*Node).passesDeletes), func(end *Node) bool {
		if end.isKind("Join", "LeftJoin", "OuterJoin") {
			return end.FeedsTable()
		}
		return end.keepsRows() || end.isKind("Process")
	})
}

// FeedsTable is FeedsRows for tables alone.
func (n *Node) FeedsTable() bool {
	isTable := func(end *Node) bool { return end.isKind("ToTable") }
	return slices.ContainsFunc(n.ends((*Node).passesDeletes), isTable)
}

// FeedsMergedRows reports whether a delete that n emits can reach a table or a user's topic that
// also has rows from a topic that n does not read.
func (n *Node) FeedsMergedRows() bool {
	own := n.inputTopics()
	isForeign := func(t *Topic) bool { return !slices.Contains(own, t) }
	return slices.ContainsFunc(n.ends((*Node).passesDeletes), func(end *Node) bool {
		return end.keepsRows() && slices.ContainsFunc(end.inputTopics(), isForeign)
	})
}

func (n *Node) keepsRows() bool {
	return n.isKind("ToTable", "To") || strings.HasPrefix(n.Kind, "ToWith")
}

// inputTopics returns the user's topics whose records reach n, also through repartition topics.
func (n *Node) inputTopics() (topics []*Topic) {
	for _, t := range sources([]*Node{n}) {
		if t.Repartition {
			topics = append(topics, n.Builder.writer(t).inputTopics()...)
		} else {
			topics = append(topics, t)
		}
	}
	return topics
}

// passesDeletes reports whether n can emit a delete for one that it receives.
func (n *Node) passesDeletes() bool {
	if topic := cmp.Or(n.Reads, n.Writes); topic != nil {
		return topic.Repartition
	}
	return n.isDeclaration() || n.isKind("Filter", "Branch", "Peek", "Merge", "MapValues",
		"TryMapValues", "TryMapValuesContext", "FlatMapValues", "MapKeys", "Map", "FlatMap", "SelectKey",
		"JoinTable", "LeftJoinTable", "JoinGlobal", "LeftJoinGlobal")
}

func (n *Node) isKind(kinds ...string) bool { return slices.Contains(kinds, n.Kind) }

// ends follows the output of n through the steps that passes accepts, and returns the nodes at
// which it stops: those that passes rejects, and those without a consumer, which may be n itself.
func (n *Node) ends(passes func(*Node) bool) (ends []*Node) {
	seen := map[*Node]bool{}
	for pending := []*Node{n}; len(pending) > 0; pending = pending[1:] {
		m := pending[0]
		if seen[m] {
			continue
		}
		seen[m] = true
		if next := m.consumers(); len(next) > 0 && (m == n || passes(m)) {
			pending = append(pending, next...)
		} else {
			ends = append(ends, m)
		}
	}
	return ends
}

// consumers returns the children of n or, if n writes a repartition topic, the topic's source.
func (n *Node) consumers() []*Node {
	repartitions := n.Writes != nil && n.Writes.Repartition
	return filter(n.Builder.nodes, func(m *Node) bool {
		return slices.Contains(m.Parents, n) || (repartitions && m.Reads == n.Writes)
	})
}
