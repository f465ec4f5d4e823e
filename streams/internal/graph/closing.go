package graph

import "slices"

// Origins describes the paths on which records reach a node. It omits the tables that steps only
// look up, whose times say nothing about those records. The origins of a processor are all inputs
// of its task: its timers move the task's stream time, and can read what any input has written.
type Origins struct {
	Steps        []*Node  // the earlier steps in the node's task
	Inputs       []*Topic // the user's topics that those steps read
	Repartitions []*Topic // the repartition topics on the paths
	Upstream     []*Topic // the user's topics whose records pass through those
}

// closing has what precedes the nodes with Closes.
type closing struct {
	steps  map[*Node]bool
	topics map[*Topic]bool
}

func (g *Graph) planClosing() {
	g.closing = closing{map[*Node]bool{}, map[*Topic]bool{}}
	for _, n := range g.Closers() {
		g.visitOrigins(n, func(earlier *Node, _ bool) {
			g.closing.steps[earlier] = true
			if earlier.Reads != nil {
				g.closing.topics[earlier.Reads] = true
			}
		})
	}
}

// Closers returns the nodes with Closes.
func (g *Graph) Closers() []*Node { return filter(g.nodes, func(n *Node) bool { return n.Closes }) }

// PrecedesClosing reports whether the output of n reaches a node with Closes.
func (g *Graph) PrecedesClosing(n *Node) bool { return g.closing.steps[n] }

// FeedsClosing reports whether the records of t reach a node with Closes.
func (g *Graph) FeedsClosing(t *Topic) bool { return g.closing.topics[t] }

// OriginsOf returns the origins of the records that reach n.
func (g *Graph) OriginsOf(n *Node) (o Origins) {
	g.visitOrigins(n, func(earlier *Node, sameTask bool) {
		if sameTask {
			o.Steps = append(o.Steps, earlier)
		}
		switch t := earlier.Reads; {
		case t == nil:
		case t.Repartition:
			o.Repartitions = append(o.Repartitions, t)
		case sameTask:
			o.Inputs = append(o.Inputs, t)
		default:
			o.Upstream = append(o.Upstream, t)
		}
	})
	return o
}

// visitOrigins visits the steps that precede n. It visits a step twice if that precedes n both
// directly and through a repartition topic.
func (g *Graph) visitOrigins(n *Node, visit func(earlier *Node, sameTask bool)) {
	type step struct {
		node     *Node
		sameTask bool
	}
	steps := []step{{n, true}}
	for i := 0; i < len(steps); i++ {
		s := steps[i]
		parents := s.node.Parents
		if t := s.node.Reads; t != nil && t.Repartition {
			parents = g.writers(t)
			s.sameTask = false
		} else if i == 0 && n.Kind == "Process" {
			parents = slices.Concat(parents, g.siblingSources(n))
		}
		for _, parent := range parents {
			next := step{parent, s.sameTask}
			if !slices.Contains(steps, next) {
				steps = append(steps, next)
				visit(parent, s.sameTask)
			}
		}
	}
}

// siblingSources returns the sources of n's subtopology.
func (g *Graph) siblingSources(n *Node) []*Node {
	hasNode := func(sub *Subtopology) bool { return slices.Contains(sub.Nodes, n) }
	sub := g.Subtopologies[slices.IndexFunc(g.Subtopologies, hasNode)]
	return filter(sub.Nodes, func(source *Node) bool { return source.Reads != nil })
}
