// Package avro maps the data model to Avro and back, as Confluent's AvroConverter does.
//
// Read format.go first. See docs/guides/connectors/converters.md.
package avro
