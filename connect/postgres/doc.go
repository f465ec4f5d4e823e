// Package postgres has the connectors for PostgreSQL: a source that captures changes in Debezium's
// format, and a sink that applies change events and flat records to tables.
//
// See docs/connectors/postgres-source.md and docs/connectors/postgres-sink.md.
package postgres
