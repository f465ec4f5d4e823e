// Package kafka defines distinct types for the offsets, epochs and IDs that a broker handles,
// and Kafka's error codes.
//
// It imports only the standard library and performs no I/O. Read offsets.go first.
//
// # Glossary
//
//   - offset: the index of a record in its partition. An end offset is the next offset to be
//     written; ranges are [base, end).
//   - logStartOffset: the first readable offset. Retention and DeleteRecords advance it. It can
//     move back, for example when a replica with a lower one becomes the leader.
//   - logEndOffset: the offset that the next record will get.
//   - highWatermark: the first offset not yet flushed by every ISR member. logStartOffset <=
//     highWatermark <= logEndOffset.
//   - lastStableOffset: the first offset of the earliest open transaction, or the highWatermark
//     if none is open.
//   - leaderEpoch: increases with each election of a partition's leader. Every batch carries
//     the epoch in which it was written.
//   - partitionEpoch: increases with each change to a partition's metadata.
//   - ISR: the in-sync replicas, whose flushed offsets bound the highWatermark.
//   - ELR: the eligible leader replicas (KIP-966), which have left the ISR but still have every
//     committed record.
//   - batch: the unit of writing: one header, one checksum, one or more records.
//   - producerID, producerEpoch, sequence: identify the writes of an idempotent producer. The
//     sequence numbers a producer's records within one partition.
//   - segment: one file of a partition's log, named after its base offset.
//   - position: a byte position in a file, as opposed to a record offset.
//   - image: an immutable snapshot of the cluster metadata at one offset of the metadata log.
//   - shard: a single-threaded event loop that owns a set of partitions and connections.
package kafka
