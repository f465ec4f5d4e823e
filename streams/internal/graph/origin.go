package graph

import (
	"slices"

	"odradek/client/manifest"
)

// Origin is a topic from which records reach a node within its task.
type Origin struct {
	Topic *Topic
	// Placed lists the topics whose producers chose the records' partitions. It differs from Topic
	// for the responses of a foreign-key join, which return to the partitions of its left table.
	Placed []*Topic
	// Processed is set if records pass through a processor, which may have changed their keys.
	Processed bool
	// Assumed is set if records pass through a node of AssumedKind.
	Assumed bool
}

// AssumedKind is the kind of the node that exempts its records from the check of co-partitioning.
const AssumedKind = "AssumeCopartitioned"

// ArrivalKind is the kind of the node after which steps need no time order.
const ArrivalKind = "ArrivalOrder"

func (n *Node) isDeclaration() bool { return n.Kind == AssumedKind || n.Kind == ArrivalKind }

// ReadsDirectly reports whether n is the next step after parent. A declaration does not count as a
// step.
func (n *Node) ReadsDirectly(parent *Node) bool {
	return !n.isDeclaration() &&
		slices.ContainsFunc(n.Parents, func(p *Node) bool { return p.skipDeclarations() == parent })
}

func (n *Node) skipDeclarations() *Node {
	for n.isDeclaration() {
		n = n.Parents[0]
	}
	return n
}

// Origins returns the origins of the node's output.
func (n *Node) Origins() (origins []Origin) {
	for _, t := range sources([]*Node{n}) {
		o := Origin{Topic: t, Placed: []*Topic{t}}
		if t.Format.Kind == manifest.Responses {
			o.Placed = nil
			requests := n.Builder.writer(t).Parents[0].Reads
			for _, left := range n.Builder.writer(requests).Origins() {
				o.Placed = append(o.Placed, left.Placed...)
				o.Processed, o.Assumed = o.Processed || left.Processed, o.Assumed || left.Assumed
			}
		}
		o.Processed = o.Processed || n.receivesThrough("Process", t)
		o.Assumed = o.Assumed || n.receivesThrough(AssumedKind, t)
		origins = append(origins, o)
	}
	return origins
}

// receivesThrough reports whether records of t pass a node of the given kind on their way to n.
func (n *Node) receivesThrough(kind string, t *Topic) bool {
	return slices.ContainsFunc(n.Builder.nodes, func(p *Node) bool {
		return p.Kind == kind && slices.Contains(sources([]*Node{p}), t) && n.follows(p)
	})
}

// SharesSource reports whether one record of a task can reach both nodes.
func (n *Node) SharesSource(other *Node) bool {
	own := sources([]*Node{n})
	isOwn := func(t *Topic) bool { return slices.Contains(own, t) }
	return slices.ContainsFunc(sources([]*Node{other}), isOwn)
}

// follows reports whether other is n or one of its ancestors.
func (n *Node) follows(other *Node) bool {
	reached := map[*Node]bool{other: true}
	for _, m := range n.Builder.nodes[slices.Index(n.Builder.nodes, other)+1:] {
		reached[m] = slices.ContainsFunc(m.Parents, func(p *Node) bool { return reached[p] })
	}
	return reached[n]
}

// writer returns the node that writes a repartition topic.
func (b *Builder) writer(t *Topic) *Node {
	return b.nodes[slices.IndexFunc(b.nodes, func(n *Node) bool { return n.Writes == t })]
}

// Feeders returns the topics whose records reach the nodes that use a store.
func (b *Builder) Feeders(s *Store) []*Topic { return sources(users(b.nodes, s)) }
