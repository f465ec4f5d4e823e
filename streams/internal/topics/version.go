package topics

import (
	"odradek/client/manifest"
	"odradek/streams/internal/graph"
)

// Version relates this instance's topology to the latest revision of the application's manifest
// that the instance has read.
type Version struct {
	Revision int64 // the manifest's Deployment, which changes only with the topology
	// Current means that the revision describes this instance's topology. Otherwise a later
	// deployment has superseded the instance.
	Current       bool
	Subtopologies []Subtopology // indexed like graph.Graph.Subtopologies
}

// Subtopology identifies a subtopology across versions of a topology.
type Subtopology struct {
	// Resources lists its source topics, patterns and changelogs, sorted. Subtopologies of two
	// versions that share a resource are the same, and each of their partitions is one task.
	Resources []string
	// Hash is equal for versions of the subtopology that can exchange tasks freely.
	Hash string
	// Outdated means that the revision has no subtopology with this hash. The instance may keep the
	// tasks that it runs, but must not receive a task that a later version may have run.
	Outdated bool
}

// versionOf relates a graph, whose description is t, to a manifest.
func versionOf(g *graph.Graph, t *manifest.Topology, m *manifest.Manifest) Version {
	v := Version{Revision: m.Deployment, Current: t.Hash() == m.Topology.Hash()}
	for _, sub := range g.Subtopologies {
		s := Subtopology{Resources: sub.Resources()}
		s.Hash = t.HashOf(s.Resources)
		s.Outdated = !m.Topology.Has(s.Hash)
		v.Subtopologies = append(v.Subtopologies, s)
	}
	return v
}
