// Package convert translates between the bytes of a topic and the data model,
// compatibly with Kafka's string, byte array, JSON and simple header converters. Package confluent
// has the converters that use a schema registry.
//
// Read convert.go first. See docs/reference/converters.md.
package convert
