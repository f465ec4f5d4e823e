// Package avro parses, prints and compares Avro schemas, and converts payloads to and from JSON.
//
// A registry identifies a schema by its text, so the parser, the printer and the compatibility
// check follow Apache Avro's Java library, configured as in Confluent's registry. `make avro-java`
// compares them with it.
//
// Programs that convert payloads to Go values use [Schema.Library], after [Schema.Validate].
//
// Read schema.go and type.go first.
package avro
