// Package event builds records in Debezium's envelope from rows in PostgreSQL's text format. The
// files column_*.go map PostgreSQL's types to Debezium's schemas, and decode and mask their values.
// It performs no I/O.
//
// Booleans, integers and floats keep their types. Bit strings are little-endian bytes, or a boolean
// for length 1, and a point is a struct. Character types, enums, ranges, addresses, JSON, XML,
// UUIDs, ltree and tsvector are text. ColumnModes selects the other formats.
// An array of any of these is an array, and a domain has the format of its base type.
//
// The events differ from Debezium's, which testdata/debezium of package source has, in these ways:
//   - A nullable column has no default, because converters would replace NULL with it.
//   - Elements of enum arrays are optional, and source.txId is null in a snapshot.
//   - Masks leave the TOAST placeholder intact.
//   - A transaction's ID has the same LSN in all its records.
//
// Read builder.go first, then column_codec.go.
package event
