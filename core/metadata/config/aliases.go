package config

import (
	"fmt"
	"strings"
)

// brokerID is the old name of node.id.
const brokerID = "broker.id"

// IsAlias reports whether Load accepts name as an alias of a broker setting.
func IsAlias(name string) bool { return name == brokerID }

// applyAliases applies the settings that were given under an alias, such as broker.id. It runs
// after all other settings are applied. If an alias is set more than once, the last value wins.
func (s *Static) applyAliases(all []rawSetting) (problems []error) {
	last := map[string]rawSetting{}
	for _, setting := range all {
		last[setting.name] = setting
	}
	take := func(setting rawSetting, apply func(value string) error) {
		if value := strings.TrimSpace(setting.value); value != "" {
			if err := apply(value); err != nil {
				problems = append(problems, fmt.Errorf("%s: %w", setting.place, redact(err, all...)))
			}
		}
	}
	take(last[brokerID], s.applyBrokerID)
	return problems
}

func (s *Static) applyBrokerID(value string) error {
	if value == "-1" { // Kafka's default, which means unset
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
