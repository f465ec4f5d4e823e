package graph

import (
	"slices"

	"odradek/client/manifest"
)

// MergedSuffix follows a store's name in the name of its merge topic.
//
// A merge topic is a repartition topic that brings together the keys of merged inputs. Unlike other
// repartition topics it can be bypassed, because stored rows do not move: a store that was
// deployed without the topic continues without it.
const MergedSuffix = "-merged"

// SetMerged makes a repartition topic the merge topic of the named store. Unless its value codec is
// known to be lossless, relay topics are preferred to it.
func (b *Builder) SetMerged(t *Topic, store string, lossless bool) {
	t.mergedStore = store
	t.lossless = lossless
	t.Name = b.repartitionTopic(t)
}

func (t *Topic) isMerged() bool { return t.mergedStore != "" }

func (t *Topic) isUsers() bool { return !t.Repartition }

// Continuing returns the variant of g whose merge, relay and split topics move no key of a deployed
// store. All variants share their declared stores and topics.
func (g *Graph) Continuing(deployed *manifest.Topology) *Graph {
	if !g.HasVariants() {
		return g
	}
	variant := g.bypassing(g.planBypasses(deployed))
	variant = variant.relaying(deployed)
	variant = variant.splitting(deployed)
	same := func(a, b *Topic) bool { return a.Name == b.Name && a.Format.Value == b.Format.Value }
	if slices.EqualFunc(variant.Topics, g.Topics, same) {
		return g
	}
	return variant
}

// planBypasses returns the merge topics to bypass.
func (g *Graph) planBypasses(deployed *manifest.Topology) (bypassed []*Topic) {
	var undecided []*Topic
	for _, t := range filter(g.declared.topics, (*Topic).isMerged) {
		_, hasTopic := deployed.State(t.Name)
		_, hasStore := deployed.State(g.declared.internalTopic(true, t.mergedStore))
		switch {
		case hasTopic:
		case hasStore:
			bypassed = append(bypassed, t)
		default:
			undecided = append(undecided, t)
		}
	}
	prefersRelays := func(t *Topic) bool {
		if t.lossless {
			return false
		}
		without := g.bypassing(append(slices.Clone(bypassed), t))
		plan := without.planRelays(deployed)
		stays := func(input *Topic) bool { return plan[input] == nil }
		return !slices.ContainsFunc(without.inputsOfStore(t.mergedStore), stays)
	}
	for {
		i := slices.IndexFunc(undecided, g.bypassing(bypassed).meetsInput)
		if i < 0 {
			i = slices.IndexFunc(undecided, prefersRelays)
		}
		if i < 0 {
			return bypassed
		}
		bypassed = append(bypassed, undecided[i])
		undecided = slices.Delete(undecided, i, i+1)
	}
}

// meetsInput reports whether t is co-partitioned with a user's topic. Its keys must then stay with
// those of that topic, whose producers may have another partitioner than murmur2.
func (g *Graph) meetsInput(t *Topic) bool {
	return slices.ContainsFunc(g.copartitioned(), func(group []*Topic) bool {
		return slices.Contains(group, t) && slices.ContainsFunc(group, (*Topic).isUsers)
	})
}

// bypassing returns the declared graph without some merge topics, and without their sinks and
// sources. The nodes that remain are copies.
func (g *Graph) bypassing(topics []*Topic) *Graph {
	b := *g.declared
	b.topics = filter(b.topics, func(t *Topic) bool { return !slices.Contains(topics, t) })
	b.nodes = nil
	b.AheadMillis = g.AheadMillis
	b.ClockBound = g.ClockBound
	copies := make([]*Node, len(g.declared.nodes))
	for _, n := range g.declared.nodes {
		switch {
		case slices.Contains(topics, n.Writes):
		case slices.Contains(topics, n.Reads):
			copies[n.ID] = copies[g.declared.writer(n.Reads).Parents[0].ID]
		default:
			c := *n
			c.Builder = &b
			c.Parents = nil
			for _, parent := range n.Parents {
				c.Parents = append(c.Parents, copies[parent.ID])
			}
			c.LooksUp = nil
			for _, table := range n.LooksUp {
				c.LooksUp = append(c.LooksUp, copies[table.ID])
			}
			copies[n.ID] = &c
			b.nodes = append(b.nodes, &c)
		}
	}
	return g.variant(&b, copies)
}

// variant assembles a changed copy of the declared topology.
func (g *Graph) variant(b *Builder, byID []*Node) *Graph {
	variant := b.assemble()
	variant.declared = g.declared
	variant.byID = byID
	variant.keepsLoops = g.keepsLoops
	return variant
}

// Node returns the node of g that stands for a declared one. For the source of a bypassed topic,
// that is the node whose output the topic would receive.
func (g *Graph) Node(declared *Node) *Node { return g.byID[declared.ID] }
