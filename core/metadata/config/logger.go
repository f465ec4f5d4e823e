package config

import "odradek/core/env"

// Names of the settings of the node's own log. Kafka configures Log4j in a separate file.
const (
	LoggerFormat = "logger.format"
	LoggerLevel  = "logger.level"
)

func loggerDefinitions() []Definition {
	return []Definition{
		{Name: LoggerFormat, Type: String, Default: "text", check: either("text", "json"),
			Doc: "The format of the log on stderr: \"text\", or \"json\" for one object per line. Each" +
				" object has time, level, msg and the event's fields. Configuration errors and crash" +
				" dumps are always plain text."},
		{Name: LoggerLevel, Type: String, Default: "INFO",
			check: either("TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"),
			Doc: "The minimum log level: DEBUG, INFO, WARN or ERROR. Log4j's TRACE and FATAL, and" +
				" KAFKA_LOG4J_ROOT_LOGLEVEL, are also accepted. Startup, shutdown and audit" +
				" messages are written at every level. To change it at runtime, alter the logger" +
				" \"root\" of the entity type broker-loggers. That needs AlterConfigs on the" +
				" cluster, works without a quorum, and lasts until the next restart."},
	}
}

// ParseLogLevel converts a Log4j level name to a log level.
func ParseLogLevel(name string) (level env.Level, ok bool) {
	switch name {
	case "TRACE", "DEBUG":
		return env.LevelDebug, true
	case "INFO":
		return env.LevelInfo, true
	case "WARN":
		return env.LevelWarn, true
	case "ERROR":
		return env.LevelError, true
	case "FATAL":
		return env.LevelError + 1, true
	}
	return env.LevelInfo, false
}
