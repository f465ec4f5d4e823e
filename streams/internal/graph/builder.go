package graph

import (
	"fmt"
	"path"
	"runtime" //tidy:allow banned-import for the file and line in error messages
	"slices"
	"strings"

	"odradek/client/manifest"
)

// Builder is a topology under construction.
type Builder struct {
	// IdleMillis, if positive, is how long a task is idle before its stream time advances.
	IdleMillis int64
	// AheadMillis, if positive, is how far a record may be ahead of both the wall clock and stream
	// time and still advance stream time.
	AheadMillis int64
	// ClockBound is set if stream time does not pass the wall clock. AheadMillis then limits only the
	// times by which records are ordered.
	ClockBound bool
	// PrefersOrder is set if the user accepts the cost of loops.
	PrefersOrder bool

	application string
	nodes       []*Node
	topics      []*Topic
	stores      []*Store
	errs        []error

	renames      []rename
	declarations []manifest.Declaration
	starts       []start
	merging      []mergingStore
}

// Node is one step of a topology.
type Node struct {
	Builder *Builder
	ID      int    // ascends in order of creation, so it is higher than the parents' IDs
	Kind    string // such as "Filter"
	Site    string // the user's file:line
	Parents []*Node
	// Stores lists the stores that the node reads or writes. Nodes that share a store run in the same
	// task, and their inputs must be co-partitioned, unless the store is global.
	Stores []*Store
	// Interleaves is set if the node only merges its parents' records, so that the parents need not be
	// co-partitioned.
	Interleaves bool
	// Converges is set if the node's final state does not depend on the order among partitions.
	Converges bool
	// Closes is set if the node emits records when event time passes; see task.Operator.OnInputTime.
	Closes bool
	// Windowed is set if the node turns a table whose keys are windows into a stream.
	Windowed bool
	// LooksUp has, for each table that a step reads as of the time of a stream's record, the node that
	// emits the table's changes.
	LooksUp []*Node
	// Reads is set for a source, and Writes for a sink.
	Reads, Writes *Topic
	// Open holds a task.OpenSource for a source node, and a Carrier's consumer for its sink.
	Open any
	// Relay is set for a declared source node.
	Relay Relay
	// Filter is set for the filter of a stream. It opens the step in the writer of a relay topic.
	Filter any
	// ForRelay is set for the nodes that are added to write relay topics.
	ForRelay bool

	// The remaining fields serve split topics; see loop.go.
	Inputs []Input
	// Unchanged is set for a declared source node, and Encoded if the output has codecs that lose
	// nothing that a later step could need.
	Unchanged, Encoded *Carrier
	// Copy is set if the node's store can be copied, and returns the Open of the copy's source.
	Copy      func(to *Store) any
	standsFor *Node // for the source of a split topic, the parent that it has replaced
}

// Topic is a topic that a source reads or a sink writes.
type Topic struct {
	Name        string
	Repartition bool  // the application creates the topic, and deletes consumed records
	Partitions  int32 // for a repartition topic; if 0, Resolve derives the count
	// Format describes the records of a repartition topic.
	Format manifest.Format
	// Relays is set for a relay topic, to its input.
	Relays *Topic
	// Rekeyed is set for an output whose keys a step may have changed within the writing task.
	Rekeyed bool

	label       string            // the name of a repartition topic in the user's code
	matches     func(string) bool // set if Name is a pattern
	site        string
	mergedStore string // set for a merge topic
	lossless    bool   // see SetMerged
	splits      bool   // it is a split topic
}

// IsPattern reports whether t stands for all topics that match the regular expression in Name.
func (t *Topic) IsPattern() bool { return t.matches != nil }

// Matches reports whether name is this topic, or matches this pattern.
func (t *Topic) Matches(name string) bool {
	if t.IsPattern() {
		return t.matches(name)
	}
	return t.Name == name
}

// HistorySuffix follows the name of a versioned table's store in the name of its history.
const HistorySuffix = "-history"

// Store describes a state store.
type Store struct {
	Name string
	// Changelog is the topic from which the store is restored. AddStore sets it, unless Global.
	Changelog string
	// Global marks a store that is a read-only copy of all partitions of a user's topic. Changelog
	// then names that topic.
	Global bool
	// StartMillis, if positive, hides the rows of a global store that have an earlier timestamp.
	StartMillis int64
	// TTLMillis, if positive, expires entries by stream time.
	TTLMillis int64
	// History is set for the store of a versioned table. Its format has the retention.
	History *Store
	// Schema describes the store's layout for typed queries. It is a flow.Codecs for a key-value
	// store, and nil for a store that cannot be queried.
	Schema any
	// Format describes the store's contents to later versions of the application.
	Format   manifest.Format
	site     string
	original *Store // set for a copy; see loop.go
	noGrace  error  // see LacksGrace
}

// NewBuilder returns an empty topology.
func NewBuilder(application string) *Builder {
	b := &Builder{application: application}
	b.checkName("application ID", application, application)
	return b
}

// AddNode adds a step.
func (b *Builder) AddNode(kind string, parents ...*Node) *Node {
	n := &Node{Builder: b, ID: len(b.nodes), Kind: kind, Site: callSite()}
	for _, parent := range parents {
		if parent.Builder != b {
			b.Errorf("%s: the inputs belong to different topologies", kind)
			continue
		}
		n.Parents = append(n.Parents, parent)
	}
	b.nodes = append(b.nodes, n)
	return n
}

// Use adds to the node's stores.
func (n *Node) Use(stores ...*Store) {
	for _, s := range stores {
		if !slices.Contains(n.Builder.stores, s) {
			n.Builder.Errorf("%s: store %q belongs to another topology", n.Kind, s.Name)
		} else if !slices.Contains(n.Stores, s) {
			n.Stores = append(n.Stores, s)
		}
	}
}

// AddStore adds a store, whose name must be unique.
func (b *Builder) AddStore(s Store) *Store {
	s.site = callSite()
	if s.Global {
		b.checkName("topic name", s.Changelog, s.Changelog)
		b.checkName("store name", s.Name, s.Name)
	} else {
		s.Changelog = b.internalTopic(true, s.Name)
		b.checkName("store name", s.Name, s.Changelog)
	}
	if i := slices.IndexFunc(b.stores, func(o *Store) bool { return o.Name == s.Name }); i >= 0 {
		b.Errorf("duplicate store name %q, first used at %s; choose another name",
			s.Name, b.stores[i].site)
	}
	b.stores = append(b.stores, &s)
	return &s
}

// Topic returns the user's topic of that name.
func (b *Builder) Topic(name string) *Topic {
	t := b.findTopic(name)
	if t == nil {
		b.checkName("topic name", name, name)
		t = &Topic{Name: name, site: callSite()}
		b.topics = append(b.topics, t)
	} else if t.Repartition {
		b.Errorf("topic %q is the repartition topic of %s; choose another name", name, t.site)
	}
	return t
}

// Pattern adds the topics whose whole name matches a regular expression, except for the
// application's internal topics.
func (b *Builder) Pattern(pattern string) *Topic {
	matches, err := manifest.CompilePattern(b.application, pattern)
	if err != nil {
		b.Errorf("invalid topic pattern: %w", err)
		matches = func(string) bool { return false }
	}
	t := &Topic{Name: pattern, site: callSite(), matches: matches}
	b.topics = append(b.topics, t)
	return t
}

// AddRepartition adds the topic <application>-<name>-repartition.
func (b *Builder) AddRepartition(name string, format manifest.Format) *Topic {
	t := &Topic{Name: b.internalTopic(false, name), Repartition: true,
		Format: format, label: name, site: callSite()}
	b.checkName("repartition name", name, t.Name)
	same := func(o *Topic) bool { return o.label == name || !o.Repartition && o.Name == t.Name }
	if i := slices.IndexFunc(b.topics, same); i >= 0 && name != "" {
		b.Errorf("duplicate repartition name %q, first used at %s; choose another name",
			name, b.topics[i].site)
	}
	b.topics = append(b.topics, t)
	return t
}

func (b *Builder) findTopic(name string) *Topic {
	named := func(t *Topic) bool { return t.Name == name && !t.IsPattern() }
	if i := slices.IndexFunc(b.topics, named); i >= 0 {
		return b.topics[i]
	}
	return nil
}

// Errorf records an error at the user's file:line. Build returns it.
func (b *Builder) Errorf(format string, args ...any) {
	b.errs = append(b.errs, fmt.Errorf("%s: %w", callSite(), fmt.Errorf(format, args...)))
}

func (b *Builder) checkName(what, name, topic string) {
	if err := checkName(what, name, topic); err != nil {
		b.Errorf("%w", err)
	}
}

// topicNameBytesMax is Kafka's limit.
const topicNameBytesMax = 249

// checkName validates a name that becomes part of the name of a topic.
func checkName(what, name, topic string) error {
	const legal = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"
	switch {
	case len(topic) > topicNameBytesMax:
		return fmt.Errorf("%s %.40q... makes a topic name of %d bytes; shorten it to fit %d",
			what, name, len(topic), topicNameBytesMax)
	case name == "" || name == "." || name == ".." || strings.Trim(name, legal) != "":
		return fmt.Errorf("invalid %s %q; use ASCII letters, digits, '.', '_' and '-'", what, name)
	}
	return nil
}

// callSite returns the file:line of the innermost caller outside the library.
func callSite() string {
	var callers [32]uintptr
	frames := runtime.CallersFrames(callers[:runtime.Callers(1, callers[:])])
	self, _ := frames.Next()
	root := path.Dir(path.Dir(path.Dir(self.File)))
	for {
		f, more := frames.Next()
		inLibrary := path.Dir(f.File) == root || strings.HasPrefix(f.File, root+"/internal/")
		if !inLibrary || strings.HasSuffix(f.File, "_test.go") || !more {
			return fmt.Sprintf("%s:%d", path.Base(f.File), f.Line)
		}
	}
}

// Handle is embedded in streams.Topology. It lets streamstest access the builder although Topology
// exports no method for that.
type Handle struct{ b *Builder }

// Handle returns the builder's handle.
func (b *Builder) Handle() Handle { return Handle{b} }

func (h Handle) unwrap() *Builder { return h.b }

// Of returns the builder of a *streams.Topology.
func Of(topology interface{ unwrap() *Builder }) *Builder { return topology.unwrap() }
