// Package transform implements Kafka Connect's transforms and predicates, and
// the common transforms of Debezium and Confluent.
//
// A transform replaces the key, value or headers of a record and never changes
// them in place, because records share them. Errors never quote record data.
//
// Read transform.go first. See docs/reference/transforms.md.
package transform
