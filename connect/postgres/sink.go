package postgres

import (
	"odradek/connect"
	"odradek/connect/postgres/internal/sink"
)

// Sink returns the connector that writes records to tables exactly once. It takes the settings of
// Debezium's JDBC sink and their equivalents in Confluent's.
func Sink() connect.Plugin { return sink.Plugin() }
