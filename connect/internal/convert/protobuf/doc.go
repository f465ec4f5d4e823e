// Package protobuf maps the data model to Protobuf and back, as Confluent's ProtobufConverter does.
// Where that converter would change a value, this one keeps it or fails.
//
// Read format.go first. See docs/guides/connectors/converters.md.
package protobuf
