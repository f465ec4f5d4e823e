package graph

import (
	"fmt"
	"slices"

	"odradek/client/manifest"
)

// checkOwnInputs rejects a step that needs the time order of a topic which the application both
// writes and reads, unless that is deployed already. Only repartition topics keep the order.
func (g *Graph) checkOwnInputs(deployed *manifest.Topology) error {
	for _, t := range g.ownInputs() {
		// Without a manifest, only the stores are known.
		wasOwnInput := len(deployed.Inputs) == 0 ||
			(slices.Contains(deployed.Inputs, t.Name) && slices.Contains(deployed.Outputs, t.Name))
		isNew := func(s *Store) bool {
			_, found := deployed.State(s.Changelog)
			return !found && !s.Global
		}
		for _, n := range g.stepsAfter(t) {
			wasRunning := wasOwnInput && !slices.ContainsFunc(n.Stores, isNew)
			if wasRunning || !g.noticesDisorder(n, t) {
				continue
			}
			return fmt.Errorf("the %s at %s depends on the time order of topic %q, which the "+
				"application itself writes at %s, so records could be late or miss their partners; pass "+
				"the written stream on instead of reading the topic, with Stream.Repartition if you need "+
				"a topic in between, or give up the order with From(%q).ArrivalOrder()",
				n.Kind, n.Site, t.Name, g.writers(t)[0].Site, t.Name)
		}
	}
	return nil
}

func (g *Graph) ownInputs() []*Topic {
	return filter(g.Topics, func(t *Topic) bool {
		return !t.Repartition && len(g.writers(t)) > 0 && g.Reader(t.Name) != nil
	})
}

// stepsAfter returns the steps that depend on order, and that the records of t reach without
// passing a node of ArrivalKind.
func (g *Graph) stepsAfter(t *Topic) []*Node {
	reached := map[*Node]bool{}
	isReached := func(n *Node) bool { return reached[n] }
	for _, n := range g.nodes {
		switch {
		case n.Reads != nil && n.Reads.Repartition:
			reached[n] = slices.ContainsFunc(g.writers(n.Reads), isReached)
		case n.Reads != nil:
			reached[n] = n.Reads == t
		case n.Kind != ArrivalKind:
			reached[n] = slices.ContainsFunc(slices.Concat(n.Parents, n.LooksUp), isReached)
		}
	}
	return filter(g.order.steps, isReached)
}

// noticesDisorder reports whether the result of n can depend on how the writers of t interleave. It
// cannot if n needs only the order of each key, and each key has one writer.
func (g *Graph) noticesDisorder(n *Node, t *Topic) bool {
	writers := g.writers(t)
	merges := func(m *Node) bool { return m.Interleaves && writers[0].follows(m) }
	severalWriters := t.Rekeyed || len(writers) > 1 || slices.ContainsFunc(g.nodes, merges)
	timed := n.Closes || slices.ContainsFunc(n.Stores, (*Store).isTimed)
	return severalWriters || timed || !slices.Equal(g.inputsOf(n), []*Topic{t})
}
