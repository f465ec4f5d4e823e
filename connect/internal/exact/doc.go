// Package exact defines the record header in which the PostgreSQL source sends what Debezium's
// format loses, such as the months of an interval. The key and the value keep that format, so other
// consumers are unaffected. TimestampConverter also uses it, for the type of a schemaless time.
//
// The header is a JSON array of notes, each about one field. A note must never reveal or restore a
// value that was masked, replaced or removed. Transforms therefore move and drop notes with their
// fields, and a checksum invalidates a note whose field another program has changed. Stream
// applications drop such notes; see streams/internal/flow/codec_exact.go.
//
// A note is needed for an interval with days or months, a time beyond 64 bits of its unit, a
// numeric NaN or infinity, trailing zeros without a declared scale, a bit string that has
// leading zeros or is shorter than its type, a timetz with an offset, 24:00 as a string, and an
// array with such an element, several dimensions or a lower bound other than 1. A note also names
// an unchanged TOAST column that has no placeholder. Each adds about 85 bytes before compression.
// The transform DropHeaders can remove the header.
//
// See docs/guides/connectors/postgres-source.md.
package exact
