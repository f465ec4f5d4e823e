package postgres

import (
	"odradek/connect"
	"odradek/connect/postgres/internal/source"
)

// Source returns the connector that captures a snapshot of tables and then each change exactly
// once. It takes the settings of Debezium's PostgreSQL connector and produces the same events.
func Source() connect.Plugin { return source.Plugin() }
