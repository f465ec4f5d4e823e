package topics

import (
	"fmt"
	"slices"

	"odradek/client/gateway"
	"odradek/client/manifest"
	"odradek/streams/internal/graph"
)

// variant returns the variant of the graph that continues the application's stores. The argument
// last is nil if there is no manifest.
func (s Setup) variant(last *manifest.Manifest) (*graph.Graph, error) {
	dependsOnDeployment := s.Graph.HasVariants() || s.Graph.LacksGrace()
	if s.Mode == Follow || !dependsOnDeployment {
		return s.Graph, nil
	}
	if last != nil {
		return s.continuing(&last.Topology)
	}
	// The changelogs come first: once one has records, its instance has created all other topics.
	var deployed manifest.Topology
	for _, store := range s.Graph.Stores {
		written, err := s.wasWritten(store.Changelog)
		if err != nil {
			return nil, err
		}
		if written && !store.Global {
			deployed.States = append(deployed.States, manifest.State{Topic: store.Changelog})
		}
	}
	existing, err := s.formerTopics(nil)
	if err != nil {
		return nil, err
	}
	for _, t := range existing {
		if manifest.IsRepartition(t.Name) {
			deployed.States = append(deployed.States, manifest.State{Topic: t.Name})
		}
	}
	return s.continuing(&deployed)
}

func (s Setup) continuing(deployed *manifest.Topology) (*graph.Graph, error) {
	g, err := s.Graph.Deploy(deployed)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", gateway.ErrInvalid, err)
	}
	return g, nil
}

// wasWritten reports whether a topic exists and has had records.
func (s Setup) wasWritten(name string) (bool, error) {
	found, err := s.Gateway.DescribeTopics([]string{name})
	if err != nil || found[0].Partitions == 0 {
		return false, err
	}
	ends, err := s.Gateway.ListOffsets(gateway.HighWatermark, found[0].All())
	if err != nil {
		return false, err
	}
	return slices.Max(ends) > 0, nil
}
