// Package record encodes and decodes the records of __consumer_offsets: group metadata, members
// and committed offsets.
//
// It does not interpret them. The encoding is byte-identical to that of Apache Kafka 4.3, so
// each system's tools can read the other's log directories.
//
// A key starts with the record kind and a value with a version, both int16:
//
//	key    +------+--------+--------+     value  +---------+--------+--------+
//	       | kind | field  |  ...   |            | version | field  |  ...   |
//	       +------+--------+--------+            +---------+--------+--------+
//
// Package fields reads and writes the fields. Keys never use the compact encoding. Offset
// commit and classic group values use it from version 4, and KIP-848 values always do.
//
// Invariants: every record that Parse accepts survives a round trip. Parse never panics, and
// allocates at most a small multiple of its input size.
//
// Read record.go first. Sources: the message definitions of Kafka's group-coordinator module;
// KIP-848.
package record
