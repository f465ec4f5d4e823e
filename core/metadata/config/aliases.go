package config

import (
	"fmt"
	"strings"
)

// brokerID is the old name of node.id.
const brokerID = "broker.id"

// IsAlias reports whether Load accepts a name in place of one of Brokers.
func IsAlias(name string) bool { return name == brokerID }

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
