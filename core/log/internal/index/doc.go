// Package index implements the indexes of a segment.
//
//	Offsets       .index       offset -> position
//	Times         .timeindex   timestamp -> offset
//	Transactions  .txnindex    aborted transactions, in the order of their markers
//	Tail          memory       the positions of the newest batches
//	RecentReads   memory       the positions at which the last reads ended
//
// The files have Apache Kafka's formats, which lack checksums. Callers must check an entry of
// Offsets or Times against the batch that it refers to. Transactions checks its entries against a
// checksum in the log's State. Every file can be rebuilt from the batches, so a full disk does not
// fail an append: entries that cannot be written stay in memory.
//
// A lookup with a nil task returns env.ErrCold instead of blocking. Read index.go first.
package index
