// Package schema has what Avro, Protobuf and JSON Schema share: the interface of a parsed schema,
// its definition in a registry, references, subjects and the limits on untrusted input.
//
// The packages below it, in import order:
//
//   - avro, protobuf and jsonschema implement [Schema], and formats selects one of them.
//   - contract interprets metadata and rules.
//   - client calls a registry's REST API.
//   - serde encodes and decodes records in Confluent's wire formats.
//   - registry is the schema registry, which keeps its state in a topic.
//
// origin.go seals the header in which a mirror names the source of a record's schema.
//
// No schema ever causes a file or URL to be read: imports come only from references.
//
// Read schema.go first. See docs/guides/schemas.md.
package schema
