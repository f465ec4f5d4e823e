// Package confluent implements Confluent's converters for Avro, Protobuf and JSON Schema: their
// settings, the connection to the registry and the choice of each record's schema. The packages
// avro, protobuf and jsonschema map the schemas and values.
//
// Read converter.go first. See docs/guides/connectors/converters.md.
package confluent
