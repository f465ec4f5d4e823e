package controller

import (
	"errors"
	"strconv"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
)

// checkTopicConfig validates a topic's overrides, individually and in combination. Source: Kafka,
// LogConfig.validate.
func (v View) checkTopicConfig(name string, overrides *image.Config) *fault {
	for _, entry := range overrides.Entries() {
		if _, known := config.Topic(entry.Name); !known {
			return faultf(kafka.ErrInvalidConfig, "Unknown topic config name: %s", entry.Name)
		}
	}
	for _, entry := range overrides.Entries() {
		definition, _ := config.Topic(entry.Name)
		if _, err := definition.Canonical(entry.Value); err != nil {
			return invalidConfig(err)
		}
		if len(entry.Value) > configValueBytesMax {
			return faultf(kafka.ErrInvalidConfig, "The value of %s is longer than %d bytes",
				entry.Name, configValueBytesMax)
		}
	}
	topic := v.Layers().TopicConfig(overrides)
	if topic.MinCompactionLagMs > topic.MaxCompactionLagMs {
		return faultf(kafka.ErrInvalidConfig,
			"conflict topic config setting %s (%d) > %s (%d)", config.MinCompactionLagMs,
			topic.MinCompactionLagMs, config.MaxCompactionLagMs, topic.MaxCompactionLagMs)
	}
	return v.checkTieredTopic(name, overrides, &topic)
}

// invalidConfig converts a validation error to INVALID_CONFIG.
func invalidConfig(err error) *fault {
	var invalid *config.InvalidValue
	if errors.As(err, &invalid) {
		return faultf(kafka.ErrInvalidConfig, "%s", invalid.Error())
	}
	return faultf(kafka.ErrInvalidConfig, "%v", err)
}

// defaultMinISR returns the min.insync.replicas that applies to a topic if none is set, or else "".
func defaultMinISR(layers config.Layers, overrides *image.Config, replicationFactor int) string {
	if layers.MinISR(overrides) != config.DefaultMinISR {
		return ""
	}
	return strconv.Itoa(config.DefaultMinISR.For(replicationFactor))
}

// effectiveTopicSetting returns a topic setting's effective value and source, as CreateTopics and
// DescribeConfigs report them. A topic override is returned verbatim.
func effectiveTopicSetting(layers config.Layers, overrides *image.Config,
	definition *config.Definition) config.Set {
	if value, ok := overrides.Get(definition.Name); ok {
		return config.Set{Name: definition.Name, Value: value, Source: config.FromTopic}
	}
	value := layers.TopicValue(overrides, definition.Name)
	for _, synonym := range definition.Synonyms {
		if _, source, ok := layers.BrokerValue(synonym.Name); ok && source != config.FromDefault {
			return config.Set{Name: definition.Name, Value: value, Source: source}
		}
	}
	return config.Set{Name: definition.Name, Value: value, Source: config.FromDefault}
}
