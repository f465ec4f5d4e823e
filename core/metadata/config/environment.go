package config

import (
	"errors"
	"slices"
	"strings"
)

// EnvironmentPrefix begins the names of the environment variables that are
// settings: ODRADEK_NUM_PARTITIONS is num.partitions.
const EnvironmentPrefix = "ODRADEK_"

// KafkaEnvironmentPrefix begins the variables by which Apache Kafka's image is
// configured: KAFKA_NUM_PARTITIONS is num.partitions, two underscores stand for one,
// three for a dash. The other prefix wins over them.
const KafkaEnvironmentPrefix = "KAFKA_"

// kafkaImageVariables are those that begin like settings and are about Java, its
// logging or the image.
//
//tidy:allow package-variable a read-only table
var kafkaImageVariables = [...]string{
	"KAFKA_CLASSPATH", "KAFKA_GC_LOG_OPTS", "KAFKA_HEAP_OPTS", "KAFKA_HOME", "KAFKA_JMX_HOSTNAME",
	"KAFKA_JMX_OPTS", "KAFKA_JMX_PORT", "KAFKA_JVM_PERFORMANCE_OPTS", "KAFKA_LOG4J_LOGGERS",
	"KAFKA_LOG4J_OPTS", "KAFKA_LOG4J_ROOT_LOGLEVEL", "KAFKA_OPTS", "KAFKA_TOOLS_LOG4J_LOGLEVEL",
	"KAFKA_VERSION",
}

// fromEnvironment are the settings among environment variables, weakest first.
func fromEnvironment(variables []string) []given {
	var kafkas, ours []given
	for _, variable := range slices.Sorted(slices.Values(variables)) {
		name, value, _ := strings.Cut(variable, "=")
		place := "environment variable " + name
		if rest, ok := strings.CutPrefix(name, EnvironmentPrefix); ok {
			setting := strings.ToLower(strings.ReplaceAll(rest, "_", "."))
			ours = append(ours, given{name: setting, value: value, place: place})
		}
		if _, ok := ParseLogLevel(strings.ToUpper(value)); ok && name == "KAFKA_LOG4J_ROOT_LOGLEVEL" {
			kafkas = append(kafkas, given{name: LoggerLevel, value: strings.ToUpper(value), place: place})
		}
		rest, ok := strings.CutPrefix(name, KafkaEnvironmentPrefix)
		if ok && !slices.Contains(kafkaImageVariables[:], name) {
			setting := strings.NewReplacer("___", "-", "__", "_", "_", ".").Replace(strings.ToLower(rest))
			kafkas = append(kafkas, given{name: setting, value: value, place: place, optional: true})
		}
	}
	return append(kafkas, ours...)
}

// passOver is the warning for an optional setting that has no meaning: programs that
// use Kafka have variables of their own that begin so, and share their environment
// with the broker.
func (g given) passOver(err error) (warning string, ok bool) {
	if !g.optional || !errors.Is(err, ErrUnknownSetting) {
		return "", false
	}
	return g.name + " is not a broker setting and has no effect", true
}
