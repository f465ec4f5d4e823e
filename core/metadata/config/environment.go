package config

import (
	"errors"
	"slices"
	"strings"
)

// EnvironmentPrefix marks the environment variables that are settings: ODRADEK_NUM_PARTITIONS sets
// num.partitions.
const EnvironmentPrefix = "ODRADEK_"

// KafkaEnvironmentPrefix marks the variables that configure Apache Kafka's container image:
// KAFKA_NUM_PARTITIONS sets num.partitions. In a variable's name, _ stands for a dot, __ for an
// underscore and ___ for a dash. An ODRADEK_ variable overrides a KAFKA_ variable for the same
// setting.
const KafkaEnvironmentPrefix = "KAFKA_"

// kafkaImageVariables lists the KAFKA_ variables that configure Java, its logging or the image
// rather than the broker.
//
//tidy:allow package-variable a read-only table
var kafkaImageVariables = [...]string{
	"KAFKA_CLASSPATH", "KAFKA_GC_LOG_OPTS", "KAFKA_HEAP_OPTS", "KAFKA_HOME", "KAFKA_JMX_HOSTNAME",
	"KAFKA_JMX_OPTS", "KAFKA_JMX_PORT", "KAFKA_JVM_PERFORMANCE_OPTS", "KAFKA_LOG4J_LOGGERS",
	"KAFKA_LOG4J_OPTS", "KAFKA_LOG4J_ROOT_LOGLEVEL", "KAFKA_OPTS", "KAFKA_TOOLS_LOG4J_LOGLEVEL",
	"KAFKA_VERSION",
}

// fromEnvironment returns the settings among the environment variables, lowest precedence first.
func fromEnvironment(variables []string) []rawSetting {
	var kafkas, ours []rawSetting
	for _, variable := range slices.Sorted(slices.Values(variables)) {
		name, value, _ := strings.Cut(variable, "=")
		place := "environment variable " + name
		if rest, ok := strings.CutPrefix(name, EnvironmentPrefix); ok {
			setting := strings.ToLower(strings.ReplaceAll(rest, "_", "."))
			ours = append(ours, rawSetting{name: setting, value: value, place: place})
		}
		if _, ok := ParseLogLevel(strings.ToUpper(value)); ok && name == "KAFKA_LOG4J_ROOT_LOGLEVEL" {
			kafkas = append(kafkas,
				rawSetting{name: LoggerLevel, value: strings.ToUpper(value), place: place})
		}
		rest, ok := strings.CutPrefix(name, KafkaEnvironmentPrefix)
		if ok && !slices.Contains(kafkaImageVariables[:], name) {
			setting := strings.NewReplacer("___", "-", "__", "_", "_", ".").Replace(strings.ToLower(rest))
			kafkas = append(kafkas, rawSetting{name: setting, value: value, place: place, optional: true})
		}
	}
	return append(kafkas, ours...)
}

// unknownWarning downgrades the error for an unknown setting to a warning if the setting came from
// a KAFKA_ variable. Kafka client applications have KAFKA_ variables of their own and may share the
// broker's environment.
func (r rawSetting) unknownWarning(err error) (warning string, ok bool) {
	if !r.optional || !errors.Is(err, ErrUnknownSetting) {
		return "", false
	}
	return r.name + " is not a broker setting and has no effect", true
}
