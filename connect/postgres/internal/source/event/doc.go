// Package event builds records in Debezium's envelope from rows in PostgreSQL's text format.
// It performs no I/O.
package event
