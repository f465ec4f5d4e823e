// Package avro parses, prints and compares Avro schemas, and converts payloads to and from JSON.
//
// A registry identifies a schema by its text, so the parser, the printer and the compatibility
// check follow Apache Avro's Java library, configured as in Confluent's registry. `make avro-java`
// compares them with it.
//
// The conversion to and from JSON does not use the Go library, which rounds numbers, guesses the
// branch of a union and does not bound the size of a decoded value.
//
// For example, twmb/avro silently rounds 9007199254740993 in ["double","long"], reads "12" as the
// decimal 125.94, and allocates 199 MB for an empty payload of a 1.6 kB schema.
//
// Programs that convert payloads to Go values use [Schema.Essential] and [Schema.Validate].
//
// Read schema.go and type.go first.
package avro
