// Package record encodes and decodes the records of __share_group_state in Apache Kafka's format.
//
//	key    | type int16 | group ID string | topic ID | partition int32 |
//	value  | version int16 = 0 | fields in the flexible encoding |
//
// Type 0 is a Snapshot, which replaces the state of a share partition, and type 1 is an Update,
// which is merged into it. All updates of a share partition have the same key, so the topic must
// not be compacted.
//
// To inspect the records, run:
//
//	odradek dump-log odradek-data/__share_group_state-* --records
//
// Read record.go. Source: Kafka's ShareSnapshotValue and ShareUpdateValue schemas (KIP-932).
package record
