// Package event builds records in Debezium's envelope from rows in PostgreSQL's text format. The
// files column_*.go map PostgreSQL's types to Debezium's schemas, and decode and mask their values.
// It performs no I/O.
//
// Read builder.go first, then column_codec.go.
package event
