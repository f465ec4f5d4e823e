// Package confluent implements Confluent's converters for Avro, Protobuf and JSON Schema: their
// settings, the connection to the registry and the choice of each record's schema. The files
// avro_*.go, protobuf_*.go and jsonschema_*.go each map the data model to one format and back.
//
// Read converter.go first, then a format's *_format.go. See docs/reference/converters.md.
package confluent
