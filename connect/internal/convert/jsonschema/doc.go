// Package jsonschema maps the data model to JSON Schema and back, as Confluent's
// JsonSchemaConverter does. A part of a schema that allows values of several types is JSON text.
//
// Read format.go first. See docs/guides/connectors/converters.md.
package jsonschema
