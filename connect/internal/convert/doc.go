// Package convert translates between the bytes of a topic and the data model,
// compatibly with Kafka's string, byte array, JSON and simple header converters.
//
// Read convert.go first. See docs/connectors/transforms.md.
package convert
