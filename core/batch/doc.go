// Package batch reads, builds and validates Kafka record batches (message format v2). A Batch
// is a view of the encoded bytes.
//
// A broker writes, replicates and serves whole batches without decoding them. The header gives the
// record count, the offset and sequence ranges and the maximum timestamp, and one CRC-32C covers
// the rest. Validate checks every record once, when it is produced, unless the topic opts out (see
// trust.go). After that, records are decoded only by consumers, compaction, timestamp lookups, dead
// letters and the coordinators.
//
// The layout, with the byte position of each field (integers are big-endian):
//
//	 0 baseOffset           int64   set by the leader            \
//	 8 length               int32   bytes after this field        | not covered
//	12 partitionLeaderEpoch int32   set by the leader             | by the CRC
//	16 magic                int8    2                             |
//	17 crc                  uint32  CRC-32C of all that follows  /
//	21 attributes           int16   codec, timestamp type, flags
//	23 lastOffsetDelta      int32   lastOffset - baseOffset
//	27 baseTimestamp        int64   base of the timestamp deltas
//	35 maxTimestamp         int64   largest record timestamp
//	43 producerId           int64   -1: none
//	51 producerEpoch        int16   -1: none
//	53 baseSequence         int32   -1: none
//	57 recordCount          int32
//	61 records                      compressed as one block, or plain
//
// The package never panics on malformed input, and checks every length against the available
// bytes or a limit before allocating. It starts no goroutines and keeps no state between calls:
// scratch memory is in a Codecs that the caller owns.
//
// Invariants: a Batch returned by Next, Build or Validate contains at least the 61-byte header,
// and its length field matches its size. Any function that modifies a byte covered by the CRC
// updates the CRC.
//
// Read batch.go first, then record.go and validate.go. See docs/internals/storage.md. Sources: the
// Kafka protocol guide, KIP-98 (format), KIP-110 (zstd), KIP-467 (per-record errors), KIP-534
// (delete horizon).
package batch
