// Package compact decides which records log compaction retains: the latest record of each key,
// plus the tombstones and markers that are still needed. It is pure: batches in, batches out.
// Package log reads, writes and swaps the files.
//
//	        clean                     dirty                    not cleanable
//	log   | a1 b1 c1 . . d1 | a2 c2(tombstone) a3 e1 | b2 ... the active segment
//	                        ^                        ^
//	                        firstDirty               end
//
//	pass 1, KeyMap:  a -> a3, c -> c2, e -> e1       dirty records only
//	pass 2, Thin:    b1 d1 c2 a3 e1                  from the log start offset to end
//
// A record is retained if it is at or after end (the key map does not cover it), or if it is the
// latest for its key and is not an expired tombstone. A tombstone gets its delete horizon when a
// pass first finds it to be the latest for its key. The tombstone is then retained for
// delete.retention.ms so that consumers see the deletion (KIP-534), and longer while a replica may
// need it (Thinning.Hold).
//
// A batch that loses all its records is retained empty if the caller requests it. The caller does
// so for the last batch of an active producer, the last batch overall and, in a cluster, the first
// batch of a leader epoch.
//
// A malformed batch (see batch.Rules.Trusts) is retained whole, and supersedes no record: consumers
// may be unable to read any of it. A compacted topic accepts no further ones, so they do not
// accumulate.
//
// The package never drops a record that it could not decode, or a value whose key has no newer
// record before end. It never changes a record's offset or timestamp, stores keys, or allocates
// per key beyond the KeyMap's limit.
//
// # Transactions
//
// A pass stops before the first open transaction. The caller lists the aborted transactions
// (Transactions.Expect); their records are removed and do not supersede other records. A
// transaction marker is retained while any batch of its transaction remains. Once none remains, the
// marker gets a delete horizon, like a tombstone, and is removed when the horizon passes.
//
// Read keymap.go first, then thin.go. See docs/internals/storage.md. Sources: Kafka's Cleaner,
// SkimpyOffsetMap and CleanedTransactionMetadata; KIP-534, KIP-58, KIP-354.
package compact
