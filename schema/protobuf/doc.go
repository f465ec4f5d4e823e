// Package protobuf implements [schema.Schema] for Protocol Buffers.
//
// A schema and each of its imports is either .proto source or a FileDescriptorProto in base64. Both
// are compiled to descriptors, from which the canonical text is printed. Imports come only from the
// source's references and from the built-in files.
//
// Both forms thus get the same ID. The text is the output of protoprint, so TestText pins it across
// upgrades of that library.
//
// Source that protoc would reject is compiled leniently if its encoding is still clear. Its
// descriptor then lacks some of it, so its text is printed from its statements (outline.go).
//
// A record names its message by position, so no form of a schema changes the order of messages. As
// in a descriptor, the entry type of a map field has a position too.
//
// Read schema.go first.
package protobuf
