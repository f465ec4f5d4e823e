// Package avro parses, prints and compares Avro schemas, and converts payloads to and from JSON.
//
// A registry identifies a schema by its text, so the parser, the printer and the compatibility
// check follow Apache Avro's Java library, configured as in Confluent's registry. `make avro-java`
// compares them with it.
//
// The conversion to and from JSON does not use the Go library, which rounds numbers, guesses the
// branch of a union and does not bound the size of a decoded value.
//
// Programs that convert payloads to Go values use [Schema.Essential] and [Schema.Validate].
//
// Read schema.go and type.go first.
package avro
