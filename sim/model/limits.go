package model

import (
	"odradek/core/kafka"
	"odradek/core/metadata/config"
)

// These limits are specific to Odradek. Apache Kafka either has no such limit, or fails only when
// it writes the value.
const (
	// valueBytesMax limits a setting's value to the length of a protocol string. Appending to a list
	// can exceed it.
	valueBytesMax = 1<<15 - 1
	// brokerSettingsMax limits the number of dynamic broker settings.
	brokerSettingsMax = 999
)

func tooLong(code kafka.ErrorCode, name string) *apiError {
	return errorf(code, "The value of %s is longer than %d bytes", name, valueBytesMax)
}

// validateCombined rejects broker settings that are within their own bounds but fail Kafka's
// validation of the complete config.
func validateCombined(settings Settings) *apiError {
	for _, never := range []struct{ name, value, want string }{
		{"log.roll.ms", "0", "must be greater than or equal to 1"},
		{"log.retention.ms", "0", "must be unlimited (-1) or, greater than or equal to 1"},
		{config.MaxConnectionsPerIP, "0",
			"can be set to zero only if max.connections.per.ip.overrides property is set."},
	} {
		if value, _ := valueIn(settings, never.name); value == never.value {
			return errorf(kafka.ErrInvalidRequest, "requirement failed: %s %s", never.name, never.want)
		}
	}
	return nil
}
