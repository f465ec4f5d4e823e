package graph

import (
	"slices"

	"odradek/client/manifest"
)

// relaySuffix follows an input's name in the name of its relay topic.
//
// A relay topic is a repartition topic that receives the records of an input unchanged, before any
// step but a filter. It brings together the keys of merged inputs where a merge topic cannot: it
// needs no codec that writes the values, and it also moves the inputs that the result is joined
// with.
const relaySuffix = "-by-key"

// The value codecs in the format of a relay topic. Version 0.5 creates topics with RelayedValue.
// Its readers would repeat a filter, so only the writer of a topic with filteredValue runs any.
const RelayedValue, filteredValue = "unchanged", "filtered"

// Relay returns the Open of a source that passes the records of an input to sink, and their format.
// It partitions the keys with keyCodec if that fits their type. If filters is set, it omits the
// records that the LeadingFilters of the topic's reader reject.
type Relay func(sink *Node, keyCodec any, filters bool) (open any, format manifest.Format)

// LeadingFilters returns the filters that each record of n meets before any other step sees it.
func (n *Node) LeadingFilters() (filters []*Node) {
	for {
		var children []*Node // one for each edge
		for _, m := range n.Builder.nodes {
			for range filter(m.Parents, func(parent *Node) bool { return parent == n }) {
				children = append(children, m)
			}
		}
		if len(children) != 1 {
			return filters
		}
		if n = children[0]; n.Filter != nil {
			filters = append(filters, n)
		} else if !n.isKind("Merge", ArrivalKind) {
			return filters
		}
	}
}

// mergingStore is the store of an aggregation or a table whose input is merged from several topics.
type mergingStore struct {
	name     string
	keyCodec any
}

// SetMerging declares that the named store may receive a key from different partitions.
func (b *Builder) SetMerging(store string, keyCodec any) {
	b.merging = append(b.merging, mergingStore{store, keyCodec})
}

// HasVariants reports whether the result of Deploy can depend on the deployed topology.
func (g *Graph) HasVariants() bool {
	splits := func(t *Topic) bool { return t.splits }
	hidesLoops := func(n *Node) bool { return n.Kind == ArrivalKind }
	return len(g.declared.merging) > 0 || slices.ContainsFunc(g.Topics, splits) ||
		slices.ContainsFunc(g.nodes, hidesLoops) || len(g.loops()) > 0 || len(g.ownInputs()) > 0
}

// inputsOfStore returns the topics that feed the step that writes the named store.
func (g *Graph) inputsOfStore(name string) []*Topic {
	s, _ := g.Store(name)
	return sources(users(g.nodes, s)[:1])
}

// planRelays returns the inputs to relay, each with the codec that partitions its keys. Inputs that
// must be co-partitioned start to be relayed together or not at all.
func (g *Graph) planRelays(deployed *manifest.Topology) map[*Topic]any {
	relayed := func(t *Topic) bool {
		s, found := deployed.State(g.relayName(t))
		isRelay := s.Format.Value == RelayedValue || s.Format.Value == filteredValue
		return found && (isRelay || s.Format.Kind == "")
	}
	movable := func(t *Topic) bool {
		free := g.declared.findTopic(g.relayName(t)) == nil
		return free && (relayed(t) || g.canRelay(t, deployed))
	}
	plan := map[*Topic]any{}
	for _, m := range slices.Backward(g.declared.merging) { // the first store's codec prevails
		merged := g.inputsOfStore(m.name)
		if len(merged) < 2 {
			continue // it has a merge topic
		}
		hasMerged := func(group []*Topic) bool { return slices.Contains(group, merged[0]) }
		inputs := filter(filter(g.copartitioned(), hasMerged)[0], (*Topic).isUsers)
		moved := filter(inputs, movable)
		if len(moved) < len(inputs) && !slices.ContainsFunc(moved, relayed) {
			continue
		}
		for _, t := range moved {
			plan[t] = m.keyCodec
		}
	}
	return plan
}

func (g *Graph) relayName(t *Topic) string {
	return manifest.RepartitionTopic(g.Application, t.Name+relaySuffix)
}

// canRelay reports whether nothing depends on the partitions in which the records of t arrive.
func (g *Graph) canRelay(t *Topic, deployed *manifest.Topology) bool {
	hasRows := func(s *Store) bool {
		state, found := deployed.State(s.Changelog)
		return found && (len(state.Direct) > 0 || state.Format.Kind == "")
	}
	depends := func(n *Node) bool {
		seesSource := n.Kind == "Process" && !g.followsMerging(n)
		fixed := seesSource || n.Kind == AssumedKind || slices.ContainsFunc(n.Stores, hasRows)
		return fixed && slices.Contains(sources([]*Node{n}), t)
	}
	return len(g.relayName(t)) <= topicNameBytesMax && !slices.ContainsFunc(g.nodes, depends)
}

func (g *Graph) followsMerging(n *Node) bool {
	return slices.ContainsFunc(g.declared.merging, func(m mergingStore) bool {
		s, _ := g.Store(m.name)
		return n.follows(users(g.nodes, s)[0])
	})
}

// followsStreamTime reports whether even a record that a filter discards can affect a store.
func followsStreamTime(s *Store) bool { return s.TTLMillis > 0 || s.Format.Kind == manifest.Timers }

// relayer adds relay topics to a copy of the declared topology.
type relayer struct {
	*Builder
	byID     []*Node
	deployed *manifest.Topology
}

// relay puts a relay topic before a source, and returns the new source of the input.
func (r *relayer) relay(source *Node, name string, keyCodec any, needsAll bool) *Node {
	input := source.Reads
	t := &Topic{Name: name, Repartition: true, Relays: input, label: input.Name + relaySuffix}
	r.topics = append(r.topics, t)
	from := r.add(Node{Kind: "From", Site: source.Site, Reads: input})
	to := r.add(Node{Kind: "To", Site: source.Site, Writes: t, Parents: []*Node{from}})
	state, _ := r.deployed.State(name)
	unfiltered := state.Format.Value == RelayedValue
	from.Open, t.Format = source.Relay(to, keyCodec, !unfiltered && !needsAll)
	if !unfiltered {
		t.Format.Value = filteredValue
	}
	source.Reads = t
	r.nodes = slices.Insert(r.nodes, slices.Index(r.nodes, source), from, to)
	return from
}

func (r *relayer) add(n Node) *Node {
	n.Builder = r.Builder
	n.ForRelay = true
	n.ID = len(r.byID)
	r.byID = append(r.byID, &n)
	return &n
}

// relaying returns g with its relay topics. It takes over the nodes of g, which must be a result of
// bypassing.
func (g *Graph) relaying(deployed *manifest.Topology) *Graph {
	plan := g.planRelays(deployed)
	r := relayer{g.nodes[0].Builder, g.byID, deployed}
	for _, sub := range g.Subtopologies {
		var inputs []*Node
		for _, n := range sub.Nodes {
			if keyCodec, planned := plan[n.Reads]; planned {
				needsAll := slices.ContainsFunc(sub.Stores, followsStreamTime)
				inputs = append(inputs, r.relay(n, g.relayName(n.Reads), keyCodec, needsAll))
			}
		}
		if len(inputs) > 1 {
			// They stay in one subtopology, since splitting it would rule out a rolling restart.
			r.nodes = append(r.nodes, r.add(Node{Kind: "Merge", Parents: inputs, Interleaves: true}))
		}
	}
	return g.variant(r.Builder, r.byID)
}
