// Package record encodes and decodes the records of the metadata log, __cluster_metadata, in
// the format of Apache Kafka 4.3.
//
// Replaying these records in order, as package image does, yields every topic, partition,
// broker and configuration. Because the format is Kafka's, its dump tool can read Odradek's
// metadata log, and Odradek can read Kafka's.
//
// A record value starts with three unsigned varints:
//
//	+---------------+---------+---------+------------------------------+
//	| frame version | api key | version | fields of that key, version  |
//	|     (= 1)     |         |         | (flexible encoding, KIP-482) |
//	+---------------+---------+---------+------------------------------+
//
// Each record type declares its layout once, in its fields method, which package fields uses
// for both encoding and decoding.
//
// The package performs no I/O, never panics on malformed input, and allocates at most a small
// multiple of the input size.
//
// Read record.go first, then topics.go. See docs/internals/architecture.md. Sources: KIP-500,
// KIP-631, KIP-746, KIP-858, KIP-866, KIP-868, KIP-966.
package record
