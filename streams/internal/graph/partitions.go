package graph

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
)

// Partitions maps topic names to partition counts.
type Partitions map[string]int32

// Tasks returns the number of tasks of a subtopology: the highest count among its sources.
func (p Partitions) Tasks(sub *Subtopology) int32 { return p.highest(sub.Sources) }

func (p Partitions) highest(topics []*Topic) (count int32) {
	for _, t := range topics {
		for _, name := range p.Names(t) {
			count = max(count, p[name])
		}
	}
	return count
}

// Names returns the name of a topic, or the sorted names of the topics that match a pattern.
func (p Partitions) Names(t *Topic) []string {
	if !t.IsPattern() {
		return []string{t.Name}
	}
	//tidy:allow map-keys the keys are sorted
	return filter(slices.Sorted(maps.Keys(p)), t.Matches)
}

// CheckPatterns rejects a topic that matches several patterns.
func (g *Graph) CheckPatterns(name string) error {
	matching := filter(g.Topics, func(t *Topic) bool { return t.IsPattern() && t.Matches(name) })
	if len(matching) > 1 {
		return fmt.Errorf("topic %q matches both %q and %q; narrow one of the patterns",
			name, matching[0].Name, matching[1].Name)
	}
	return nil
}

// Resolve returns a copy of known with the partition counts of the repartition and changelog topics
// added. The map known must include the user's source topics. Resolve fails if co-partitioned
// topics have different counts.
//
// A repartition topic takes the count of the topics that it is co-partitioned with. Otherwise it
// keeps its count in known, so that added input partitions do not move keys, or takes the highest
// count among the topics that feed it.
func (g *Graph) Resolve(known Partitions) (Partitions, error) {
	counts := Partitions{}
	maps.Copy(counts, known)
	for _, t := range g.Topics {
		if t.IsPattern() {
			continue
		} else if t.Repartition {
			counts[t.Name] = t.Partitions
		} else if counts[t.Name] <= 0 && g.Reader(t.Name) != nil {
			return nil, fmt.Errorf("source topic %q does not exist; create it", t.Name)
		}
	}
	var derived [][]*Topic
	for _, group := range g.copartitioned() {
		if group[0].IsPattern() {
			continue // its stream is repartitioned before it meets a join or a store
		}
		fixed := filter(group, func(t *Topic) bool { return counts[t.Name] > 0 })
		for _, t := range fixed {
			if first := fixed[0].Name; counts[t.Name] != counts[first] {
				return nil, fmt.Errorf("topics %q and %q must be co-partitioned, but have %d and %d "+
					"partitions; give them equal partition counts, or call Repartition on each input (one "+
					"that is partitioned as by Java's producer can do without)",
					first, t.Name, counts[first], counts[t.Name])
			}
		}
		count := cmp.Or(counts.highest(fixed), known.highest(group))
		if counts.raise(group, count); count == 0 {
			derived = append(derived, group)
		}
	}
	for range derived { // each pass propagates counts at least one group further
		for _, group := range derived {
			for _, t := range group {
				counts.raise(group, counts.highest(g.feeders(t)))
			}
		}
	}
	for _, sub := range g.Subtopologies {
		for _, s := range sub.Stores {
			counts[s.Changelog] = counts.Tasks(sub)
		}
	}
	return counts, nil
}

func (p Partitions) raise(topics []*Topic, count int32) {
	for _, t := range topics {
		p[t.Name] = max(p[t.Name], count)
	}
}

// copartitioned groups the source topics whose records meet in a join or a store.
func (g *Graph) copartitioned() [][]*Topic {
	var sets [][]*Topic
	for _, n := range g.nodes {
		if len(n.Parents) > 1 && !n.Interleaves {
			sets = append(sets, sources(n.Parents))
		}
	}
	for _, s := range g.Stores {
		if !s.Global {
			sets = append(sets, sources(users(g.nodes, s)))
		}
	}
	return components(sources(g.nodes), sets)
}
