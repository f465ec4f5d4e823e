package graph

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"odradek/client/manifest"
)

// A loop is a repartition topic whose writers wait for the topic itself, to keep time order. Each
// round then takes a commit. Usually no record depends on its own effects, and the wait arises only
// because one task both writes the topic and reads it:
//
//	input --+--> loop topic --> count --+        input --+--> loop topic --> count --+
//	        +------------------------> join              +--> split topic --------> join
//
// A split topic carries the other input of the steps after the loop topic, so that those steps form
// a subtopology of their own. For a table that steps on both sides look up, it feeds a copy of the
// store. Graph.Rank places it directly after its input, so the results stay the same.

// Loops returns the topics whose writers wait for the topic itself, even through other tasks.
func (g *Graph) Loops() (names []string) {
	for _, t := range g.loops() {
		names = append(names, t.Name)
	}
	return names
}

func (g *Graph) loops() []*Topic {
	awaited := map[*Topic][]*Topic{}
	for _, sub := range g.Subtopologies {
		for _, t := range sub.Sources {
			others := filter(sub.Sources, func(other *Topic) bool { return g.WaitsFor(t, other) })
			awaited[t] = append(others, g.order.feeders[t]...)
		}
	}
	return filter(g.Topics, func(t *Topic) bool {
		seen := map[*Topic]bool{}
		for pending := slices.Clone(g.order.feeders[t]); len(pending) > 0; pending = pending[1:] {
			if next := pending[0]; !seen[next] {
				seen[next] = true
				pending = append(pending, awaited[next]...)
			}
		}
		return seen[t]
	})
}

// Unsplit returns the variant of g for a runner to which loops cost nothing. It has, and continues
// with, only the split topics that are deployed.
func (g *Graph) Unsplit() *Graph {
	unsplit := *g
	unsplit.keepsLoops = true
	return unsplit.Continuing(&manifest.Topology{})
}

// Deploy returns the variant of g that continues a deployment, or the reason why it must not run.
// The engine and package streamstest both call it, so that a test accepts no more than production.
func (g *Graph) Deploy(deployed *manifest.Topology) (*Graph, error) {
	g = g.Continuing(deployed)
	return g, cmp.Or(g.checkGrace(deployed), g.checkOwnInputs(deployed), g.CheckLoops(deployed))
}

// CheckLoops rejects loops that are not deployed yet, unless the user has accepted them.
func (g *Graph) CheckLoops(deployed *manifest.Topology) error {
	loops := g.loops()
	if len(loops) == 0 || g.PrefersOrder || g.keepsLoops || g.wereRunning(deployed, loops...) {
		return nil
	}
	last := loops[len(loops)-1]
	return fmt.Errorf("to keep time order, tasks would wait for their own output in topic %q (%s), "+
		"which allows only about 100 records per second; %s; otherwise call Topology.PreferOrder to "+
		"accept that speed, or give up the order with Stream.ArrivalOrder before %s",
		last.Name, last.site, g.remedy(loops), g.waitingSteps(loops))
}

// remedy says how to remove the loops without giving up the order.
func (g *Graph) remedy(loops []*Topic) string {
	for _, loop := range slices.Backward(loops) {
		if s := newSplitter(g, loop); !s.split() && s.lacksCodecs != nil {
			return fmt.Sprintf("to avoid the wait, call Stream.WithCodecs on the output of the %s at %s",
				s.lacksCodecs.Kind, s.lacksCodecs.Site)
		}
	}
	return "the documentation of Topology.PreferOrder shows how most topologies can avoid the wait"
}

// waitingSteps lists the steps whose need for order reaches one of the topics.
func (g *Graph) waitingSteps(topics []*Topic) string {
	affects := func(input *Topic) bool {
		reaches := func(t *Topic) bool { return t == input || g.causes(t, input) }
		return slices.ContainsFunc(topics, reaches)
	}
	var steps []string
	for _, n := range g.order.steps {
		if slices.ContainsFunc(g.inputsOf(n), affects) {
			steps = append(steps, fmt.Sprintf("the %s at %s", n.Kind, n.Site))
		}
	}
	return strings.Join(steps, " and ")
}

// wereRunning reports whether an earlier deployment has had the loops. A deployed topic also
// becomes a loop if a change unites its readers with its writers, as by dropping a split topic.
func (g *Graph) wereRunning(deployed *manifest.Topology, loops ...*Topic) bool {
	unites := func(t *Topic) bool { return deployed.Overlapping(g.Reader(t.Name).Resources()) > 1 }
	// Without a manifest, a topic alone may stem from an instance that is still creating the others.
	isStore := func(s manifest.State) bool { return !manifest.IsRepartition(s.Topic) }
	return slices.ContainsFunc(deployed.States, isStore) && hasAny(deployed, loops) &&
		!slices.ContainsFunc(loops, unites)
}

func hasAny(deployed *manifest.Topology, topics []*Topic) bool {
	return slices.ContainsFunc(topics, func(t *Topic) bool {
		_, found := deployed.State(t.Name)
		return found
	})
}

// splitting returns g with the split topics that remove loops. A deployed loop stays, because
// splitting a subtopology rules out a rolling restart. A deployed split topic stays even if no
// step needs the order any longer, because it may have records.
func (g *Graph) splitting(deployed *manifest.Topology) *Graph {
	loops := g.loops()
	for _, t := range slices.Backward(g.Topics) {
		if !t.Repartition || t.splits {
			continue
		}
		s := newSplitter(g, t)
		if !s.split() {
			continue
		}
		continues := hasAny(deployed, s.added)
		starts := slices.Contains(loops, t) && !g.keepsLoops && !g.wereRunning(deployed, t) &&
			!s.movesRows(deployed)
		if !continues && !starts {
			continue
		}
		next := g.variant(s.Builder, s.byID)
		helps := continues || len(next.loops()) < len(loops)
		if helps && !slices.ContainsFunc(s.added, next.needsPlacement) {
			return next.splitting(deployed)
		}
	}
	return g
}

// needsPlacement reports whether a step could tell that its records have passed through a split
// topic, which partitions them by key.
func (g *Graph) needsPlacement(t *Topic) bool {
	seesSource := func(n *Node) bool {
		return (n.Kind == "Process" || n.Kind == AssumedKind) && slices.Contains(sources([]*Node{n}), t)
	}
	// The producers of a user's topic may have another partitioner, unless it already meets a
	// repartition topic.
	meetsOnlyInputs := func(group []*Topic) bool {
		declared := func(t *Topic) bool { return t.Repartition && !t.splits }
		return slices.Contains(group, t) && slices.ContainsFunc(group, (*Topic).isUsers) &&
			!slices.ContainsFunc(group, declared)
	}
	return slices.ContainsFunc(g.nodes, seesSource) ||
		slices.ContainsFunc(g.copartitioned(), meetsOnlyInputs)
}
