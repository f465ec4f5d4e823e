package graph

import (
	"slices"

	"odradek/internal/client/manifest"
)

// order describes where records must keep their time order; see package watermark.
type order struct {
	// feeders has, for each repartition topic whose order matters, the topics that feed it directly.
	feeders map[*Topic][]*Topic
	feeding map[*Topic]bool // the topics that occur among the feeders
	// meetings has the inputs of each step, or ordered topic, that depends on their order.
	meetings [][]*Topic
	ranks    map[*Topic]int
	lookedUp map[*Node]bool
}

func (g *Graph) planOrder() {
	o := &g.order
	o.feeders = map[*Topic][]*Topic{}
	o.feeding = map[*Topic]bool{}
	for _, n := range filter(g.nodes, (*Node).needsOrder) {
		o.meetings = append(o.meetings, g.inputsOf(n))
	}
	for pending := slices.Concat(o.meetings...); len(pending) > 0; pending = pending[1:] {
		if t := pending[0]; t.Repartition && o.feeders[t] == nil {
			o.feeders[t] = g.feeders(t)
			if t.Format.Kind != manifest.Responses { // those converge in any order
				o.meetings = append(o.meetings, o.feeders[t])
			}
			for _, feeder := range o.feeders[t] {
				o.feeding[feeder] = true
				pending = append(pending, feeder)
			}
		}
	}
	g.holdLeftTables()
	g.rankSources()
	g.findLookedUp()
}

func (n *Node) needsOrder() bool {
	return slices.ContainsFunc(n.Stores, func(s *Store) bool {
		return !s.Global && (!n.Converges || s.TTLMillis > 0)
	})
}

// inputsOf returns the topics whose records reach n, or change what it reads.
func (g *Graph) inputsOf(n *Node) []*Topic {
	nodes := append([]*Node{n}, n.LooksUp...)
	if n.Kind == "Process" {
		for _, s := range n.Stores {
			nodes = append(nodes, users(g.nodes, s)...)
		}
	}
	return sources(nodes)
}

// holdLeftTables keeps the left table of a foreign-key join from running ahead of the responses if
// a stream joins the result. The join would skip versions of a row that the stream must see. A
// stream in the same task holds the table back by itself.
func (g *Graph) holdLeftTables() {
	for _, responses := range g.Topics {
		if responses.Format.Kind != manifest.Responses {
			continue
		}
		sub := g.Reader(responses.Name)
		derived := func(t *Topic) bool { return g.causes(responses, t) }
		joinsElsewhere := func(n *Node) bool {
			return !slices.Contains(sub.Nodes, n) && slices.ContainsFunc(sources(n.LooksUp), derived)
		}
		if slices.ContainsFunc(g.nodes, joinsElsewhere) {
			g.order.meetings = append(g.order.meetings, sub.Sources)
		}
	}
}

func (g *Graph) rankSources() {
	last := sources(filter(g.nodes, func(n *Node) bool { return n.LooksUp != nil }))
	isLast := func(t *Topic) bool { return slices.Contains(last, t) }
	g.order.ranks = map[*Topic]int{}
	for i, n := range g.nodes {
		if n.Reads == nil {
			continue
		}
		g.order.ranks[n.Reads] = i
		if isLast(n.Reads) || slices.ContainsFunc(g.order.feeders[n.Reads], isLast) {
			last = append(last, n.Reads)
			g.order.ranks[n.Reads] += len(g.nodes)
		}
	}
}

func (g *Graph) findLookedUp() {
	found := map[*Node]bool{}
	for _, n := range slices.Backward(g.nodes) {
		for _, table := range n.LooksUp {
			found[table] = true
		}
		if !found[n] {
			continue
		}
		for _, parent := range n.Parents {
			found[parent] = true
		}
		if n.Reads != nil && n.Reads.Repartition {
			found[g.writers(n.Reads)[0]] = true
		}
	}
	g.order.lookedUp = found
}

// IsLookedUp reports whether the output of n reaches the table of a stream-table join.
func (g *Graph) IsLookedUp(n *Node) bool { return g.order.lookedUp[n] }

// Rank orders records of equal time by their topics. A cause precedes its effect, which rules out a
// deadlock. Apart from that, the table of a join precedes its stream.
func (g *Graph) Rank(t *Topic) int { return g.order.ranks[t] }

// OrderedFeeders returns the topics that feed t directly, if the order of t matters.
func (g *Graph) OrderedFeeders(t *Topic) []*Topic { return g.order.feeders[t] }

// NeedsWatermark reports whether t feeds a topic whose order matters.
func (g *Graph) NeedsWatermark(t *Topic) bool { return g.order.feeding[t] }

// OrderedWriters returns the number of tasks whose records a reader of t merges by time. It returns
// 0 if offset order will do.
func (g *Graph) OrderedWriters(t *Topic, counts Partitions) int {
	writers := counts.highest(g.order.feeders[t])
	if writers == 1 && !g.order.feeding[t] && len(g.Reader(t.Name).Sources) == 1 {
		return 0
	}
	return int(writers)
}

// IsLabelled reports whether the records of t carry their writer and order time. A sole writer can
// save that cost if it commits nothing once a second one may exist; see Engine.checkGrowth.
// That needs transactions.
func (g *Graph) IsLabelled(t *Topic, counts Partitions, atLeastOnce bool) bool {
	return (g.order.feeders[t] != nil && atLeastOnce) || g.OrderedWriters(t, counts) > 0
}

// WaitsFor reports whether the records of one input of a task wait for the watermark of another.
// Waiting for their own effects costs a commit each, so they do that only if a step can tell.
func (g *Graph) WaitsFor(t, other *Topic) bool {
	return !g.causes(t, other) || slices.ContainsFunc(g.order.meetings, func(inputs []*Topic) bool {
		return slices.Contains(inputs, t) && slices.Contains(inputs, other)
	})
}

func (g *Graph) causes(cause, effect *Topic) bool {
	return slices.ContainsFunc(g.order.feeders[effect],
		func(feeder *Topic) bool { return feeder == cause || g.causes(cause, feeder) })
}

// Loops returns the topics whose writers wait for the topic itself, even through other tasks.
func (g *Graph) Loops() (names []string) {
	awaited := map[*Topic][]*Topic{}
	for _, sub := range g.Subtopologies {
		for _, t := range sub.Sources {
			others := filter(sub.Sources, func(other *Topic) bool { return g.WaitsFor(t, other) })
			awaited[t] = append(others, g.order.feeders[t]...)
		}
	}
	for _, t := range g.Topics {
		seen := map[*Topic]bool{}
		for pending := slices.Clone(g.order.feeders[t]); len(pending) > 0; pending = pending[1:] {
			if next := pending[0]; !seen[next] {
				seen[next] = true
				pending = append(pending, awaited[next]...)
			}
		}
		if seen[t] {
			names = append(names, t.Name)
		}
	}
	return names
}
