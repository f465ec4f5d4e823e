package topics

import (
	"slices"

	"odradek/internal/client/gateway"
	"odradek/internal/client/manifest"
	"odradek/streams/internal/graph"
)

// variant returns the variant of the graph that continues the application's stores. The argument
// last is nil if there is no manifest.
func (s Setup) variant(last *manifest.Manifest) (*graph.Graph, error) {
	if s.Mode == Follow {
		return s.Graph, nil
	}
	if last != nil {
		return s.Graph.Continuing(&last.Topology), nil
	}
	var deployed manifest.Topology
	for _, m := range s.Graph.Merges() {
		written, err := s.wasWritten(m.Changelog)
		if err != nil {
			return nil, err
		}
		if !written {
			continue // another instance may be creating the topics
		}
		found, err := s.Gateway.DescribeTopics([]string{m.Topic})
		if err != nil {
			return nil, err
		}
		deployed.States = append(deployed.States, manifest.State{Topic: m.Changelog})
		if found[0].Partitions > 0 {
			deployed.States = append(deployed.States, manifest.State{Topic: m.Topic})
		}
	}
	return s.Graph.Continuing(&deployed), nil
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
