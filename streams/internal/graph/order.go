package graph

import (
	"slices"

	"odradek/client/manifest"
)

// order describes where records must keep their time order; see package watermark.
type order struct {
	steps []*Node // those that depend on the order of their inputs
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
	g.findOrderedSteps()
	for _, n := range o.steps {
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

// findOrderedSteps omits the steps whose records have all passed a node of ArrivalKind.
func (g *Graph) findOrderedSteps() {
	ordered := map[*Node]bool{}
	for _, n := range g.nodes {
		switch {
		case n.Kind == ArrivalKind:
		case n.Reads == nil:
			ordered[n] = slices.ContainsFunc(n.Parents, func(p *Node) bool { return ordered[p] })
		case n.Reads.Repartition:
			ordered[n] = ordered[g.writers(n.Reads)[0]]
		default:
			ordered[n] = true
		}
		if ordered[n] && n.needsOrder() {
			g.order.steps = append(g.order.steps, n)
		}
	}
}

func (n *Node) needsOrder() bool {
	return slices.ContainsFunc(n.Stores, func(s *Store) bool {
		return !s.Global && (!n.Converges || s.TTLMillis > 0)
	})
}

// inputsOf returns the topics whose records reach n, or change what it reads.
func (g *Graph) inputsOf(n *Node) []*Topic {
	nodes := append([]*Node{n}, n.LooksUp...)
	for _, s := range n.Stores {
		// Processors write the stores that they share. Other readers of a table do not affect n.
		if sharing := users(g.nodes, s); !s.Global && sharing[0].Kind == "Process" {
			nodes = append(nodes, sharing...)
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
		if slices.ContainsFunc(g.order.steps, joinsElsewhere) {
			g.order.meetings = append(g.order.meetings, sub.Sources)
		}
	}
}

func (g *Graph) rankSources() {
	last := sources(filter(g.nodes, func(n *Node) bool { return n.LooksUp != nil }))
	isLast := func(t *Topic) bool { return slices.Contains(last, t) }
	for _, t := range slices.Backward(g.Topics) {
		if t.splits && isLast(t) {
			last = append(last, g.feeders(t)...)
		}
	}
	ranks := map[*Topic]int{}
	stride := len(g.nodes) // leaves a gap for split topics
	for i, n := range g.nodes {
		if n.Reads == nil {
			continue
		}
		ranks[n.Reads] = i * stride
		if isLast(n.Reads) || slices.ContainsFunc(g.order.feeders[n.Reads], isLast) {
			last = append(last, n.Reads)
			ranks[n.Reads] += len(g.nodes) * stride
		}
		if n.Reads.splits {
			ranks[n.Reads] = 0
			for _, feeder := range g.feeders(n.Reads) {
				ranks[n.Reads] = max(ranks[n.Reads], ranks[feeder]+1)
			}
		}
	}
	g.order.ranks = ranks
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
// If an ordered topic can delay the other, they wait only if a step can tell. Waiting for their own
// effects costs a commit each, so they do that only if a step depends on the order.
func (g *Graph) WaitsFor(t, other *Topic) bool {
	isOrdered := func(t *Topic) bool { return g.order.feeders[t] != nil }
	delayed := isOrdered(other)
	for _, inputs := range g.order.meetings {
		if !slices.Contains(inputs, other) {
			continue
		}
		if slices.Contains(inputs, t) {
			return true
		}
		delayed = delayed || slices.ContainsFunc(inputs, isOrdered)
	}
	if t == other || !delayed {
		return true
	}
	isOrderSensitive := func(n *Node) bool {
		inputs := g.inputsOf(n)
		// The responses of a foreign-key join are compared with the current rows of its left table.
		hasBoth := len(n.Stores) > 0 && slices.ContainsFunc(inputs, func(input *Topic) bool {
			return input == t || (g.causes(t, input) && g.followsResponses(input))
		})
		return (hasBoth || n.isTimed()) && slices.Contains(inputs, other)
	}
	return !g.causes(t, other) && slices.ContainsFunc(g.nodes, isOrderSensitive)
}

func (g *Graph) followsResponses(t *Topic) bool {
	return t.Format.Kind == manifest.Responses ||
		slices.ContainsFunc(g.order.feeders[t], g.followsResponses)
}

// isTimed reports whether the result of n can depend on stream time, which any input advances.
func (n *Node) isTimed() bool {
	return n.Kind == "Process" || slices.ContainsFunc(n.Stores, (*Store).isTimed)
}

func (s *Store) isTimed() bool { return s.TTLMillis > 0 || s.Format.Kind != manifest.KeyValue }

func (g *Graph) causes(cause, effect *Topic) bool {
	return slices.ContainsFunc(g.order.feeders[effect],
		func(feeder *Topic) bool { return feeder == cause || g.causes(cause, feeder) })
}
