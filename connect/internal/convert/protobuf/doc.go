// Package protobuf maps the data model to Protobuf and back, as Confluent's ProtobufConverter does.
// Where that converter would change a value, this one keeps it or fails.
//
// Each message is compiled to a plan that reads and writes the wire format directly. A plan reads
// only payloads in which every field occurs once, as all serializers write them. The Protobuf
// library merges any other payload first, and explains a malformed one.
//
// Read format.go first. See docs/guides/connectors/converters.md.
package protobuf
