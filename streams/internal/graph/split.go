package graph

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"odradek/client/manifest"
)

// Carrier passes the records of an edge through a split topic.
type Carrier struct {
	Format manifest.Format
	// Write returns the Open of the sink, which is the edge's consumer in the writing task.
	Write func(*Topic) any
	// Read returns the Open of the source, given the edge's child and its Input.Open.
	Read func(t *Topic, child *Node, open any) any
}

// Input is the consumer that a node has connected to a declared parent.
type Input struct {
	Parent *Node
	Open   any
}

// KeepsRecords reports whether n emits only records that it receives, unchanged.
func (n *Node) KeepsRecords() bool {
	return n.isDeclaration() || n.isKind("Filter", "DropDeletes", "Peek", "Branch", "Merge")
}

// SplitSink returns the sink that takes the records of an edge in place of its child, or nil.
func (g *Graph) SplitSink(parent, child *Node) *Node {
	if source := child.Parent(parent); source != parent {
		return g.writers(source.Reads)[0]
	}
	return nil
}

// Parent returns the node from which n receives the records of parent: the source of a split topic,
// or parent itself.
func (n *Node) Parent(parent *Node) *Node {
	for _, source := range n.Parents {
		if source.standsFor != nil && source.standsFor.ID == parent.ID {
			return source
		}
	}
	return parent
}

// CopySinks returns the sinks that feed the copies of the store that n writes.
func (g *Graph) CopySinks(n *Node) []*Node {
	return filter(g.nodes, func(sink *Node) bool {
		return sink.Writes != nil && sink.Writes.splits && sink.Open == nil && sink.Parents[0] == n
	})
}

// Store returns the store that n uses in place of a declared one: its copy, or the store itself.
func (n *Node) Store(declared *Store) *Store {
	for _, s := range n.Stores {
		if s.original == declared {
			return s
		}
	}
	return declared
}

// splitter adds the split topics for one loop to a copy of a graph.
type splitter struct {
	*Builder
	byID []*Node
	loop *Topic

	early  map[*Node]bool // the nodes on which the loop's records depend
	added  []*Topic
	edges  int              // the number of added topics that carry an edge
	copies map[*Store]*Node // the writer of each store's copy

	lacksCodecs *Node // the stream whose missing codecs made split fail
}

func newSplitter(g *Graph, loop *Topic) *splitter {
	b := *g.nodes[0].Builder
	b.topics = slices.Clone(b.topics)
	b.stores = slices.Clone(b.stores)
	b.nodes = nil
	copies := map[*Node]*Node{}
	copyOf := func(nodes []*Node) (copied []*Node) {
		for _, n := range nodes {
			copied = append(copied, copies[n])
		}
		return copied
	}
	for _, n := range g.nodes {
		c := *n
		c.Builder = &b
		c.Parents = copyOf(n.Parents)
		c.LooksUp = copyOf(n.LooksUp)
		c.Stores = slices.Clone(n.Stores)
		copies[n] = &c
		b.nodes = append(b.nodes, &c)
	}
	s := &splitter{Builder: &b, byID: copyOf(g.byID), loop: loop, copies: map[*Store]*Node{}}
	s.early = map[*Node]bool{}
	s.markEarly(b.writer(loop))
	return s
}

func (s *splitter) markEarly(last *Node) {
	for _, n := range s.dependencies(last) {
		known := s.early[n]
		s.early[n] = true
		if !known && n.Reads != nil && n.Reads.Repartition {
			s.markEarly(s.writer(n.Reads))
		}
	}
}

// dependencies returns n and the nodes of its subtopology whose output reaches n, or changes a
// table that is looked up on the way.
func (s *splitter) dependencies(n *Node) []*Node {
	found := []*Node{n}
	for i := 0; i < len(found); i++ {
		for _, next := range slices.Concat(found[i].Parents, found[i].LooksUp) {
			if !slices.Contains(found, next) {
				found = append(found, next)
			}
		}
	}
	return found
}

func (s *splitter) isLate(n *Node) bool {
	return slices.ContainsFunc(s.dependencies(n), func(d *Node) bool { return d.Reads == s.loop })
}

// joinsEarly reports whether n would tie a late node to the task that writes the loop.
func (s *splitter) joinsEarly(n *Node) bool {
	isEarly := func(d *Node) bool { return s.early[d] }
	return !s.isLate(n) && slices.ContainsFunc(s.dependencies(n), isEarly)
}

// split separates the nodes after the loop from those before it, and reports whether it could.
func (s *splitter) split() bool {
	for _, n := range filter(s.nodes, s.isLate) {
		for _, parent := range filter(n.Parents, s.joinsEarly) {
			// A parent that occurs twice is replaced the first time.
			if slices.Contains(n.Parents, parent) && !s.splitEdge(parent, n) {
				return false
			}
		}
		if slices.ContainsFunc(n.LooksUp, s.joinsEarly) && !s.copyTables(n) {
			return false
		}
	}
	return !slices.ContainsFunc(s.added, func(t *Topic) bool {
		taken := func(other *Topic) bool { return other != t && other.Name == t.Name }
		return len(t.Name) > topicNameBytesMax || slices.ContainsFunc(s.topics, taken)
	})
}

// splitEdge puts a split topic on an edge. If that lacks codecs, it takes the nearest earlier edge
// that has them, provided that only stateless steps lie between the two.
func (s *splitter) splitEdge(parent, child *Node) bool {
	assumed := func(o Origin) bool { return o.Assumed }
	if slices.ContainsFunc(parent.Origins(), assumed) {
		return false
	}
	for from, to := parent, child; ; from, to = from.Parents[0], from {
		if carrier := carrierOf(from, to); carrier != nil {
			return s.carry(from, to, carrier)
		}
		if !s.isLink(from) {
			break
		}
	}
	if child.Interleaves || child.LooksUp != nil || child.isKind("Join", "LeftJoin", "OuterJoin") {
		s.lacksCodecs = parent // it is a stream, not a table
	}
	return false
}

// isLink reports whether n is a stateless step with one parent and one child.
func (s *splitter) isLink(n *Node) bool {
	children := filter(s.nodes, func(c *Node) bool { return slices.Contains(c.Parents, n) })
	return len(n.Parents) == 1 && len(children) == 1 && len(n.Stores) == 0
}

// carrierOf returns the carrier for an edge, or nil. It prefers the original bytes of a topic.
func carrierOf(parent, child *Node) *Carrier {
	origin := parent
	for origin.KeepsRecords() && len(origin.Parents) == 1 {
		origin = origin.Parents[0]
	}
	if child.Interleaves {
		return cmp.Or(origin.Unchanged, parent.Encoded, child.Encoded)
	}
	return cmp.Or(origin.Unchanged, parent.Encoded)
}

func (s *splitter) carry(parent, child *Node, carrier *Carrier) bool {
	inputs := filter(child.Inputs, func(in Input) bool { return s.byID[in.Parent.ID] == parent })
	if len(inputs) == 0 || (len(inputs) > 1 && !child.Interleaves) {
		return false
	}
	s.edges++
	label := s.originalLabel(s.loop.Name) + "-direct"
	if s.edges > 1 {
		label += fmt.Sprint("-", s.edges)
	}
	sink, source := s.addTopic(label, carrier.Format, parent, child)
	sink.Open = carrier.Write(sink.Writes)
	source.Open = carrier.Read(source.Reads, child, inputs[0].Open)
	source.standsFor = parent
	for i := range child.Parents {
		if child.Parents[i] == parent {
			child.Parents[i] = source
		}
	}
	return true
}

// copyTables makes n look up copies of the stores that are tied to the early nodes.
func (s *splitter) copyTables(n *Node) bool {
	var tables []*Node
	for _, table := range n.LooksUp {
		tables = append(tables, s.dependencies(table)...)
	}
	n.LooksUp = nil
	for i, store := range n.Stores {
		writer := users(s.nodes, store)[0]
		if store.Global || !slices.Contains(tables, writer) {
			continue
		}
		if s.joinsEarly(writer) {
			if writer.Copy == nil {
				return false
			}
			writer = s.copyStore(store, writer, n)
			n.Stores[i] = writer.Store(store)
		}
		n.LooksUp = append(n.LooksUp, writer)
	}
	return true
}

// copyStore returns the writer of the store's copy. The first call adds it before reader.
func (s *splitter) copyStore(store *Store, writer, reader *Node) *Node {
	if s.copies[store] != nil {
		return s.copies[store]
	}
	label := s.originalLabel(store.Changelog) + "-for-" + s.originalLabel(s.loop.Name)
	c := s.addCopy(store, label)
	format := manifest.Format{
		Kind: manifest.Records, Key: c.Format.Key, Value: c.Format.Value, Fields: c.Format.Fields,
	}
	_, source := s.addTopic(label, format, writer, reader)
	n := s.insert(reader, Node{Kind: "Materialize", Site: writer.Site,
		Parents: []*Node{source}, Stores: []*Store{c}, Converges: store.History == nil})
	s.copies[store] = n
	if store.History != nil { // the same topic feeds both
		c.History = s.addCopy(store.History, label+HistorySuffix)
		n.Stores = append(n.Stores, c.History)
		s.copies[store.History] = n
	}
	source.Open = writer.Copy(c)
	return n
}

func (s *splitter) addCopy(store *Store, name string) *Store {
	c := *store
	c.Name = name
	c.Changelog = manifest.ChangelogTopic(s.application, name)
	c.Schema = nil
	c.original = store
	s.stores = append(s.stores, &c)
	return &c
}

// addTopic adds a split topic that parent feeds, with its sink and its source before a node.
func (s *splitter) addTopic(
	label string, format manifest.Format, parent, before *Node,
) (sink, source *Node) {
	t := &Topic{Name: manifest.RepartitionTopic(s.application, label), Repartition: true,
		Format: format, label: label, site: before.Site, splits: true}
	s.topics = append(s.topics, t)
	s.added = append(s.added, t)
	sink = s.insert(before, Node{Kind: "To", Site: parent.Site, Writes: t, Parents: []*Node{parent}})
	source = s.insert(before, Node{Kind: "From", Site: parent.Site, Reads: t})
	return sink, source
}

func (s *splitter) insert(before *Node, n Node) *Node {
	n.Builder = s.Builder
	n.ID = len(s.byID)
	s.byID = append(s.byID, &n)
	s.nodes = slices.Insert(s.nodes, slices.Index(s.nodes, before), &n)
	return &n
}

// originalLabel returns the part of an internal topic's name that the user chose. Unlike the name
// in the code, it survives a rename.
func (s *splitter) originalLabel(topic string) string {
	label := strings.TrimPrefix(topic, s.application+"-")
	return label[:strings.LastIndexByte(label, '-')]
}

// movesRows reports whether a deployed store would get a copy without its rows, or receive its
// input through a split topic.
func (s *splitter) movesRows(deployed *manifest.Topology) bool {
	return slices.ContainsFunc(s.stores, func(store *Store) bool {
		if _, found := deployed.State(store.Changelog); !found || store.Global {
			return false
		}
		inputs := sources(users(s.nodes, store)[:1])
		isAdded := func(t *Topic) bool { return slices.Contains(s.added, t) }
		return s.copies[store] != nil || slices.ContainsFunc(inputs, isAdded)
	})
}
