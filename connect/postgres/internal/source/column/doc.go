// Package column maps PostgreSQL's types to Debezium's schemas, and decodes their text format.
//
// It expects a session with DateStyle=ISO, TimeZone=UTC, IntervalStyle=iso_8601, bytea_output=hex
// and lc_monetary=C. Snapshots and replication use the same decoders, so their values are equal.
package column
