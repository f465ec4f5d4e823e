package config

import (
	"fmt"
	"path"
	"strings"
)

// Settings of Kafka's that are other names for a setting here.
const (
	brokerID       = "broker.id"
	metadataLogDir = "metadata.log.dir"
)

// IsAlias reports whether Load accepts a name in place of one of Brokers.
func IsAlias(name string) bool { return name == brokerID || name == metadataLogDir }

// takeAliases applies the last value of each alias, after all other settings.
func (s *Static) takeAliases(all []given) (problems []error) {
	last := map[string]given{}
	for _, g := range all {
		last[g.name] = g
	}
	take := func(g given, apply func(value string) error) {
		if value := strings.TrimSpace(g.value); value != "" {
			if err := apply(value); err != nil {
				problems = append(problems, fmt.Errorf("%s: %w", g.place, redact(err, all...)))
			}
		}
	}
	take(last[brokerID], s.takeBrokerID)
	take(last[metadataLogDir], s.takeMetadataLogDir)
	return problems
}

func (s *Static) takeBrokerID(value string) error {
	if value == "-1" { // Kafka's default
		return nil
	}
	definition := *brokerIndex[NodeID]
	definition.Name = brokerID
	id, err := definition.Canonical(value)
	if err != nil {
		return err
	}
	if other, set := s.Get(NodeID); set && other != id {
		return fmt.Errorf("%s=%s and %s=%s differ: remove %[1]s", brokerID, id, NodeID, other)
	}
	s.set(NodeID, id)
	return nil
}

func (s *Static) takeMetadataLogDir(value string) error {
	layers := StaticLayers(s)
	if !layers.Roles().Broker { // a controller has no other log
		s.set(LogDirs, value)
		return nil
	}
	if directory, err := layers.logDir(); err == nil && path.Clean(directory) != path.Clean(value) {
		return fmt.Errorf("%w: %s differs from %s, but a node has only one log directory: move"+
			" __cluster_metadata-0 there if it exists, and remove %[2]s",
			ErrNotServed, metadataLogDir, LogDirs)
	}
	return nil
}
