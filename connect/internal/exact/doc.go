// Package exact defines the record header in which the PostgreSQL source sends what Debezium's
// format loses, such as the months of an interval. The key and the value keep that format, so other
// consumers are unaffected. TimestampConverter also uses it, for the type of a schemaless time.
//
// The header is a JSON array of notes, each about one field. A note must never reveal or restore a
// value that was masked, replaced or removed. Transforms therefore move and drop notes with their
// fields, and a checksum invalidates a note whose field another program has changed.
//
// See docs/guides/connectors/postgres-events.md.
package exact
