package graph

import (
	"slices"
	"strings"

	"odradek/internal/manifest"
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
	slices.SortFunc(d.States, func(a, b manifest.State) int { return strings.Compare(a.Topic, b.Topic) })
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
	if d.Origins = g.origins(writers); s.Format.Kind == manifest.JoinWindows {
		d.Left = g.origins(writers[0].Parents[:1])
	}
	return d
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
