// Package temporal defines how connectors represent times, so that converters, transforms and
// sinks agree on their meaning.
//
// A Unit is what the integers of one of Kafka's or Debezium's time types count (unit.go). A Pattern
// formats and parses times as text, with Java's date patterns (pattern*.go). Read unit.go first.
package temporal
