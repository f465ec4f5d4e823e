package graph

import (
	"slices"

	"odradek/internal/client/manifest"
)

// MergedSuffix follows a store's name in the name of its merge topic.
//
// A merge topic is a repartition topic that brings together the keys of merged inputs. Unlike other
// repartition topics it can be bypassed, because stored rows do not move: a store that was
// deployed without the topic continues without it.
const MergedSuffix = "-merged"

// SetMerged makes a repartition topic the merge topic of the named store.
func (b *Builder) SetMerged(t *Topic, store string) {
	t.mergedStore = store
	t.Name = b.repartitionTopic(t)
}

// Merged names a merge topic and the changelog of its store.
type Merged struct{ Topic, Changelog string }

// Merges returns all merge topics, including those that g bypasses.
func (g *Graph) Merges() (all []Merged) {
	for _, t := range filter(g.declared.topics, (*Topic).isMerged) {
		all = append(all, Merged{t.Name, g.declared.internalTopic(true, t.mergedStore)})
	}
	return all
}

func (t *Topic) isMerged() bool { return t.mergedStore != "" }

// Continuing returns the variant of g in which each store of a deployed topology has a merge topic
// only if it has had one. All variants share their topics and stores.
func (g *Graph) Continuing(deployed *manifest.Topology) *Graph {
	var bypassed, undecided []*Topic
	for _, m := range g.Merges() {
		t := g.declared.findTopic(m.Topic)
		_, hasTopic := deployed.State(m.Topic)
		_, hasStore := deployed.State(m.Changelog)
		switch {
		case hasTopic:
		case hasStore:
			bypassed = append(bypassed, t)
		default:
			undecided = append(undecided, t)
		}
	}
	for {
		variant := g.bypassing(bypassed)
		i := slices.IndexFunc(undecided, variant.meetsInput)
		if i < 0 {
			return variant
		}
		bypassed = append(bypassed, undecided[i])
	}
}

// meetsInput reports whether t is co-partitioned with a user's topic. Its keys must then stay where
// their producers have put them, since all of those may have another partitioner than murmur2.
func (g *Graph) meetsInput(t *Topic) bool {
	isInput := func(t *Topic) bool { return !t.Repartition }
	return slices.ContainsFunc(g.copartitioned(), func(group []*Topic) bool {
		return slices.Contains(group, t) && slices.ContainsFunc(group, isInput)
	})
}

// bypassing returns the declared graph without some merge topics, and without their sinks and
// sources. The nodes that remain are copies.
func (g *Graph) bypassing(topics []*Topic) *Graph {
	b := *g.declared
	b.topics = filter(b.topics, func(t *Topic) bool { return !slices.Contains(topics, t) })
	if slices.Equal(b.topics, g.Topics) {
		return g
	}
	b.nodes = nil
	b.AheadMillis = g.AheadMillis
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
			if n.LooksUp != nil {
				c.LooksUp = copies[n.LooksUp.ID]
			}
			copies[n.ID] = &c
			b.nodes = append(b.nodes, &c)
		}
	}
	variant := b.assemble()
	variant.declared = g.declared
	variant.byID = copies
	return variant
}

// Node returns the node of g that stands for a declared one. For the source of a bypassed topic,
// that is the node whose output the topic would receive.
func (g *Graph) Node(declared *Node) *Node { return g.byID[declared.ID] }
