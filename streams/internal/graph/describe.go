package graph

import (
	"slices"
	"strings"

	"odradek/client/manifest"
)

// patternOrigin stands for every pattern among a state's origins, so that a pattern can be edited.
const patternOrigin = "a topic pattern"

// Describe returns the part of the graph that the manifest records.
func (g *Graph) Describe() manifest.Topology {
	var d manifest.Topology
	for _, t := range g.Topics {
		switch writers := g.writers(t); {
		case t.IsPattern():
			d.Patterns = append(d.Patterns, t.Name)
		case t.Repartition:
			d.States = append(d.States, manifest.State{
				Name: t.label, Topic: t.Name, Format: t.Format, Origins: g.origins(writers)})
		default:
			if len(writers) > 0 {
				d.Outputs = append(d.Outputs, t.Name)
			}
			if g.Reader(t.Name) != nil {
				d.Inputs = append(d.Inputs, t.Name)
			}
		}
	}
	for _, s := range g.Stores {
		if s.Global {
			d.Globals = append(d.Globals, s.Changelog)
		} else {
			d.States = append(d.States, g.describeStore(s))
		}
	}
	for _, sub := range g.Subtopologies {
		d.Subtopologies = append(d.Subtopologies, sub.Resources())
	}
	for _, names := range [][]string{d.Inputs, d.Patterns, d.Globals, d.Outputs} {
		slices.Sort(names)
	}
	slices.SortFunc(d.States,
		func(a, b manifest.State) int { return strings.Compare(a.Topic, b.Topic) })
	slices.SortFunc(d.Subtopologies, slices.Compare)
	return d
}

// Resources returns the sorted names of the subtopology's source topics, patterns and changelogs.
func (s *Subtopology) Resources() (names []string) {
	for _, t := range s.Sources {
		names = append(names, t.Name)
	}
	for _, store := range s.Stores {
		names = append(names, store.Changelog)
	}
	slices.Sort(names)
	return names
}

// KeyPartitions returns the number of partitions over which a store's keys are spread.
func (g *Graph) KeyPartitions(p Partitions, s *Store) int32 {
	return p.highest(sources(users(g.nodes, s)))
}

// Users returns the steps that use a store, starting with the one that creates it.
func (g *Graph) Users(s *Store) []*Node { return users(g.nodes, s) }

func (g *Graph) describeStore(s *Store) manifest.State {
	d := manifest.State{Name: s.Name, Topic: s.Changelog, Format: s.Format}
	// Processors share a store. Any other store is written by the step that creates it, and only read
	// by later ones.
	writers := users(g.nodes, s)
	if writers[0].Kind != "Process" {
		writers = writers[:1]
	}
	for _, t := range sources(writers) {
		if !t.Repartition {
			d.Direct = append(d.Direct, t.Name)
		}
	}
	slices.Sort(d.Direct)
	if s.Format.Kind == manifest.KeyValue {
		d.Format.Writer = writerClass(writers[0].Kind)
	}
	parent := writers[0].Parents[0].skipDeclarations()
	if s.original != nil {
		d.Needs = []string{s.original.Changelog}
	} else if parent.Reads != nil && parent.Reads.Repartition && parent.Reads.Relays == nil {
		d.Needs = regrouped(g.writers(parent.Reads))
	} else if writers[0].Kind == "ToTable" && parent.Reads != nil && g.children(parent) == 1 {
		d.Needs = g.origins(writers) // as in FromTable, no other step reads the topic
	}
	if s.Format.Kind == manifest.History {
		d.Needs = nil // it may start later than its table
	}
	if d.Origins = g.origins(writers); s.Format.Kind == manifest.JoinWindows {
		d.Left = g.origins(writers[0].Parents[:1])
	}
	return d
}

// writerClass groups the kinds of step that give the entries of a store the same meaning. The
// result is persisted.
func writerClass(kind string) string {
	switch {
	case kind == "Process":
		return "processor"
	case kind == "ToTable" || kind == "Materialize":
		return manifest.TableWriter
	case strings.Contains(kind, "LeftJoin"):
		return "left join"
	case strings.Contains(kind, "Join"):
		return "inner join"
	}
	return "aggregation"
}

func (g *Graph) children(n *Node) int {
	return len(filter(g.nodes, func(o *Node) bool { return o.ReadsDirectly(n) }))
}

// regrouped returns the changelogs of the table whose updates the writers of a topic regroup.
func regrouped(writers []*Node) (changelogs []string) {
	var pending []*Node
	for _, w := range writers {
		if w.Parents[0].Kind == "GroupTableBy" {
			pending = append(pending, w.Parents[0])
		}
	}
	for ; len(pending) > 0; pending = pending[1:] {
		if len(pending[0].Stores) == 0 { // a view
			pending = append(pending, pending[0].Parents...)
		}
		for _, s := range pending[0].Stores {
			changelogs = append(changelogs, s.Changelog)
		}
	}
	slices.Sort(changelogs)
	return slices.Compact(changelogs)
}

// origins returns the sorted user's topics from which records flow into the nodes.
func (g *Graph) origins(nodes []*Node) (names []string) {
	for _, t := range sources(nodes) {
		switch {
		case t.IsPattern():
			names = append(names, patternOrigin)
		case t.Repartition:
			names = append(names, g.origins(g.writers(t))...)
		default:
			names = append(names, t.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
