package model

import (
	"odradek/core/kafka"
	"odradek/core/metadata/config"
)

// validateSettings rejects unknown topic settings, values that the config table
// (core/metadata/config) forbids, and conflicting settings.
func (k *Kafka) validateSettings(t *Topic) *apiError {
	const code = kafka.ErrInvalidConfig
	for _, s := range t.Settings {
		if _, known := config.Topic(s.Name); !known {
			return errorf(code, "Unknown topic config name: %s", s.Name)
		}
	}
	for _, s := range t.Settings {
		definition, _ := config.Topic(s.Name)
		if _, err := definition.Canonical(s.Value); err != nil {
			return errorf(code, "%v", err)
		}
		if len(s.Value) > valueBytesMax {
			return tooLong(code, s.Name)
		}
	}
	if k.Value(t, config.RemoteStorageEnable) == "true" {
		return errorf(code, "Tiered Storage functionality is disabled in the broker. Topic cannot be "+
			"configured with remote log storage.")
	}
	least, most := k.Number(t, config.MinCompactionLagMs), k.Number(t, config.MaxCompactionLagMs)
	if least > most {
		return errorf(code, "conflict topic config setting %s (%d) > %s (%d)",
			config.MinCompactionLagMs, least, config.MaxCompactionLagMs, most)
	}
	return nil
}
