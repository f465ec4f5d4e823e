package graph

import (
	"fmt"
	"slices"
	"strings"

	"odradek/internal/client/manifest"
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

// CheckLoops rejects loops that are not deployed yet, unless the user has accepted them.
func (g *Graph) CheckLoops(deployed *manifest.Topology) error {
	loops := g.loops()
	isDeployed := func(t *Topic) bool { return wasRunning(deployed, t) }
	if len(loops) == 0 || g.PrefersOrder || g.keepsLoops || slices.ContainsFunc(loops, isDeployed) {
		return nil
	}
	last := loops[len(loops)-1]
	return fmt.Errorf("to keep time order, tasks would wait for their own output in topic %q (%s), "+
		"which allows only about 100 records per second; call Topology.PreferOrder to accept that, or "+
		"give up the order with Stream.ArrivalOrder before %s; the documentation of PreferOrder "+
		"shows how most topologies can have both",
		last.Name, last.site, g.waitingSteps(loops))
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

// wasRunning reports whether an earlier deployment has used t. Without a manifest, a topic alone
// may stem from an instance that is still creating the others.
func wasRunning(deployed *manifest.Topology, t *Topic) bool {
	_, found := deployed.State(t.Name)
	isStore := func(s manifest.State) bool { return !manifest.IsRepartition(s.Topic) }
	return found && slices.ContainsFunc(deployed.States, isStore)
}

// splitting returns g with the split topics that remove loops. A deployed loop stays, because
// splitting a subtopology rules out a rolling restart.
func (g *Graph) splitting(deployed *manifest.Topology) *Graph {
	loops := g.loops()
	for _, loop := range slices.Backward(loops) {
		s := newSplitter(g, loop)
		if !s.split() {
			continue
		}
		next := g.variant(s.Builder, s.byID)
		continues := slices.ContainsFunc(s.added, func(t *Topic) bool {
			_, found := deployed.State(t.Name)
			return found
		})
		starts := !g.keepsLoops && !wasRunning(deployed, loop) && !s.movesRows(deployed)
		helps := len(next.loops()) < len(loops) && !slices.ContainsFunc(s.added, next.needsPlacement)
		if helps && (continues || starts) {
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
