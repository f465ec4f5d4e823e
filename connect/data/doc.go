// Package data is the data model of connectors: values with optional schemas, independent of the
// format that stores them in a topic. It follows Kafka Connect's model, except that a value of a
// logical type is held in its physical type: a date is an int32, for example.
//
// Schemas and values are immutable once they are in a record. Converters and
// transforms cache their work by schema pointer, so build each schema once.
package data
