package graph

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/client/manifest"
)

// Graph is a valid topology. It is read-only, and its slices are in order of creation.
type Graph struct {
	Application   string
	IdleMillis    int64 // see Builder
	AheadMillis   int64 // see Builder
	ClockBound    bool  // see Builder
	PrefersOrder  bool  // see Builder
	Subtopologies []*Subtopology
	Topics        []*Topic // the topics of sources and sinks
	Stores        []*Store // including Globals
	Globals       []*Store
	Declarations  []manifest.Declaration
	nodes         []*Node
	starts        []start
	order         order
	closing       closing
	declared      *Builder // has all merge topics
	byID          []*Node  // see Node
	keepsLoops    bool     // see Unsplit
}

// Subtopology is a set of nodes connected by edges or stores. One task runs it for each partition.
type Subtopology struct {
	ID      int // the index in Graph.Subtopologies
	Nodes   []*Node
	Sources []*Topic
	Stores  []*Store // without global stores
}

// BuildForCluster is Build with the default of LimitTimeAhead. Package streamstest does without it,
// because the times in a test need not relate to its wall clock.
func (b *Builder) BuildForCluster() (*Graph, error) {
	g, err := b.Build()
	if err == nil && g.AheadMillis == 0 {
		g.AheadMillis = time.Hour.Milliseconds()
		g.ClockBound = true
	}
	return g, err
}

// Build returns the graph, or all validation errors. It does not change the builder.
func (b *Builder) Build() (*Graph, error) {
	if b == nil {
		return nil, errors.New("invalid topology: create it with NewTopology")
	}
	if err := errors.Join(slices.Concat(b.errs, b.validate())...); err != nil {
		return nil, fmt.Errorf("invalid topology %q: %w", b.application, err)
	}
	return b.assemble().Continuing(&manifest.Topology{}), nil
}

// assemble groups the nodes of a valid topology into subtopologies.
func (b *Builder) assemble() *Graph {
	g := &Graph{
		Application: b.application, IdleMillis: b.IdleMillis, AheadMillis: b.AheadMillis,
		PrefersOrder: b.PrefersOrder, Topics: b.topics, Stores: b.stores, nodes: b.nodes,
		Declarations: b.declarations, starts: b.starts, declared: b, byID: b.nodes,
		ClockBound: b.ClockBound,
	}
	var connected [][]*Node
	for _, n := range b.nodes {
		connected = append(connected, append([]*Node{n}, n.Parents...))
	}
	for _, s := range b.stores {
		if s.Global {
			g.Globals = append(g.Globals, s)
		} else {
			connected = append(connected, users(b.nodes, s))
		}
	}
	for id, nodes := range components(b.nodes, connected) {
		sub := &Subtopology{ID: id, Nodes: nodes, Sources: sources(nodes)}
		sub.Stores = filter(b.stores, func(s *Store) bool {
			return !s.Global && len(users(nodes, s)) > 0
		})
		g.Subtopologies = append(g.Subtopologies, sub)
	}
	g.planOrder()
	g.planClosing()
	return g
}

func (b *Builder) validate() (errs []error) {
	if len(b.nodes) == 0 && len(b.stores) == 0 {
		return []error{errors.New("it reads no topic; call From")}
	}
	for _, t := range b.topics {
		if readers := filter(b.nodes, func(n *Node) bool { return n.Reads == t }); len(readers) > 1 {
			errs = append(errs, fmt.Errorf(
				"%s: topic %q is already read at %s; reuse that stream or table",
				readers[1].Site, t.Name, readers[0].Site))
		}
		for _, other := range filter(b.topics, (*Topic).IsPattern) {
			if !t.IsPattern() && other.Matches(t.Name) {
				errs = append(errs, fmt.Errorf("%s: pattern %q matches topic %q, which is used at %s; "+
					"narrow the pattern", other.site, other.Name, t.Name, t.site))
			}
		}
	}
	for _, s := range filter(b.stores, func(s *Store) bool { return !s.Global }) {
		if len(users(b.nodes, s)) == 0 {
			errs = append(errs, fmt.Errorf(
				"%s: store %q is unused; pass it to Process or remove it", s.site, s.Name))
		}
		if t := b.findTopic(s.Changelog); t != nil {
			errs = append(errs, fmt.Errorf(
				"%s: topic %q is the changelog of store %q; choose another name",
				t.site, t.Name, s.Name))
		}
	}
	if t := b.findTopic(manifest.LogTopic(b.application)); t != nil {
		errs = append(errs, fmt.Errorf("%s: topic %q holds the application's manifest; choose another "+
			"name", t.site, t.Name))
	}
	return slices.Concat(errs, b.validateRenames(), b.resolveStarts())
}

// Store returns the named store, or nil if there is none, and its subtopology. The subtopology is
// nil for a global store.
func (g *Graph) Store(name string) (*Store, *Subtopology) {
	i := slices.IndexFunc(g.Stores, func(s *Store) bool { return s.Name == name })
	if i < 0 {
		return nil, nil
	}
	for _, sub := range g.Subtopologies {
		if slices.Contains(sub.Stores, g.Stores[i]) {
			return g.Stores[i], sub
		}
	}
	return g.Stores[i], nil
}

// Reader returns the subtopology that reads a topic, or nil.
func (g *Graph) Reader(topic string) *Subtopology {
	for _, sub := range g.Subtopologies {
		if slices.ContainsFunc(sub.Sources, func(t *Topic) bool { return t.Matches(topic) }) {
			return sub
		}
	}
	return nil
}

// Upstream returns the topics whose records can reach sub through other topics.
func (g *Graph) Upstream(sub *Subtopology) []*Topic {
	var upstream []*Topic
	for pending := slices.Clone(sub.Sources); len(pending) > 0; pending = pending[1:] {
		for _, t := range g.feeders(pending[0]) {
			if !slices.Contains(upstream, t) {
				upstream, pending = append(upstream, t), append(pending, t)
			}
		}
	}
	return upstream
}

// CheckDeadLetterTopic rejects an invalid name, and a topic that the application itself reads.
// The empty name, which means no topic, is valid.
func (g *Graph) CheckDeadLetterTopic(name string) error {
	if name == "" {
		return nil
	}
	restores := func(s *Store) bool { return s.Changelog == name }
	if g.Reader(name) != nil || slices.ContainsFunc(g.Stores, restores) {
		return fmt.Errorf("the topology reads its dead-letter topic %q; choose another topic", name)
	}
	return checkName("dead-letter topic", name, name)
}

// feeders returns the source topics from which records flow into t.
func (g *Graph) feeders(t *Topic) []*Topic { return sources(g.writers(t)) }

func (g *Graph) writers(t *Topic) []*Node {
	return filter(g.nodes, func(n *Node) bool { return n.Writes == t })
}

// sources returns the topics that the nodes and their ancestors read.
func sources(nodes []*Node) (topics []*Topic) {
	seen := map[*Node]bool{}
	for pending := slices.Clone(nodes); len(pending) > 0; pending = pending[1:] {
		if n := pending[0]; !seen[n] {
			seen[n], pending = true, append(pending, n.Parents...)
			if n.Reads != nil {
				topics = append(topics, n.Reads)
			}
		}
	}
	return topics
}

func users(nodes []*Node, s *Store) []*Node {
	return filter(nodes, func(n *Node) bool { return slices.Contains(n.Stores, s) })
}

func filter[T any](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(v T) bool { return !keep(v) })
}

// components returns the connected components of all, in which two elements are connected if they
// share a set. It preserves the order of all.
func components[T comparable](all []T, sets [][]T) (groups [][]T) {
	parent := map[T]T{}
	root := func(v T) T {
		for p, ok := parent[v]; ok; p, ok = parent[v] {
			v = p
		}
		return v
	}
	for _, set := range sets {
		for _, v := range set {
			if a, b := root(set[0]), root(v); a != b {
				parent[a] = b
			}
		}
	}
	index := map[T]int{}
	for _, v := range all {
		r := root(v)
		if _, ok := index[r]; !ok {
			index[r], groups = len(groups), append(groups, nil)
		}
		groups[index[r]] = append(groups[index[r]], v)
	}
	return groups
}
