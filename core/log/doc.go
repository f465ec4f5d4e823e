// Package log implements a partition's log: segment files, indexes and producer state in Apache
// Kafka's formats, and their recovery.
//
// An append is written to the active segment's page cache, where it is readable immediately, and to
// the shard's journal (package journal), which makes it durable in a group commit. Small appends
// wait in a buffer, so that they share a write (write_behind.go). Segments are synced lazily, and a
// State entry in the journal records the point up to which they are synced. At startup, Recover
// restores the later appends from the journal. A large batch is instead synced directly in its
// segment (bypass.go).
//
// Append, Read and DeleteRecords never block. The log never acknowledges unflushed data, never
// truncates or serves a corrupt committed batch, and never retries a failed sync. It decodes
// records only to look one up by timestamp.
//
// # Files
//
//	orders-3/                            the partition directory
//	  00000000000000000000.log           record batches
//	  00000000000000000000.index         offset -> position, 8 bytes per entry
//	  00000000000000000000.timeindex     timestamp -> offset, 12 bytes per entry
//	  00000000000000004711.log           the active segment, base offset 4711
//	  00000000000000004711.index
//	  00000000000000004711.timeindex
//	  00000000000000004711.snapshot      producer state at offset 4711
//	  leader-epoch-checkpoint            start offset of each leader epoch
//	  partition.metadata                 the topic ID
//
// A segment with aborted transactions also has a .txnindex. Every file other than a .log file is
// checked before use, against a checksum, the batches or the State (rebuild.go).
//
// A log from CreateDeferred has no directory until its first append (deferred.go).
//
// # Offsets
//
//	logStartOffset        durable point     flushedEndOffset    logEndOffset
//	     |                     |                   |                 |
//	-----+=====================+###################+.................+
//	deleted  synced in segments  committed in the    in memory, not
//	                             journal             yet durable
//
// With tiered storage, the records from logStartOffset to LocalStartOffset are only in remote
// storage. The log keeps their leader epochs, but does not read them (tiered.go).
//
// # Recovery
//
// A State records the last journal entry whose effect is durable in the log's files
// (syncedSequence), and the end of the files at that time (the durable point). Recover opens
// the files at the durable point, replays the newer entries in order (batches, truncations and
// logStartOffset changes), and scans only what the files have after them. A log whose appends are
// not journaled (FlushPolicy Background) is scanned from the durable point. A scan truncates the
// log at the first incomplete or invalid batch. recover_copies.go handles a directory that mixes
// the files of two copies.
//
// # Invariants
//
//   - logStartOffset <= logEndOffset; flushedEndOffset <= logEndOffset.
//   - Offsets increase within and across segments. An offset is reused only after Truncate.
//   - Data below the durable point is durable in the segments. Later data is in journal entries
//     after syncedSequence, or was synced before its Header entry was committed.
//   - A failed append leaves the log unchanged.
//
// # Internal packages
//
//	segment      segment files, buffered appends and the limit of open files
//	index        offset, time and transaction indexes
//	digest       digests that bind batches to their segment
//	producer     producer state and its snapshots
//	leaderepoch  the leader epoch cache
//	logstate     the State entry and its encoding
//	batchfile    reading batches from a .log file
//	textfile     Kafka's checkpoints, partition.metadata and the clean shutdown marker
//	filename     the names of files and directories
//	fileio       whole-file I/O, reads that must not block, and retries
//
// Read log.go first, then append.go, read.go, checkpoint.go and recover.go. See
// docs/internals/storage.md.
package log
