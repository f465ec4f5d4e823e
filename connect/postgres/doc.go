// Package postgres has the connectors for PostgreSQL: a source that captures changes in Debezium's
// format, and a sink that applies change events and flat records to tables.
//
// See docs/guides/connectors/postgres-source.md and docs/guides/connectors/postgres-sink.md.
package postgres
