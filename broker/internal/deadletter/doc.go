// Package deadletter writes a record to a share group's dead-letter topic when a consumer rejects
// the record or it reaches the delivery limit.
//
// A dead letter has six __dlq.errors.* headers that identify the record and the cause, and
// optionally a copy of its key, value and headers. The copy is omitted if the record has left the
// log or does not fit the target's max.message.bytes. The target partition is the source partition
// modulo the target's partition count.
//
// Invariants: an offset is reported as written only after an acks=all acknowledgement, so retries
// can duplicate a dead letter but not lose it. No client's ACLs apply, so the writer uses only
// topics that have the configured prefix and have opted in.
//
// Read writer.go, then encoder.go. Source: KIP-1191.
package deadletter
