// Package journal implements a shard's write-ahead log, with group commit.
//
// Making 4 KiB durable in each of 32 segment files takes 32 flushes, measured at 7 to 10 ms. Making
// the same bytes durable in one file takes one flush, of less than 0.4 ms. An append is therefore
// written both to its segment's page cache, which serves reads, and to the journal, which commits
// it together with all concurrent appends. Segments are synced lazily, and startup replays the
// journal to restore the writes that a crash removed from them. The journal also stores States:
// snapshots of a log's state, from which recovery continues. For a large batch only the header is
// journaled; see bypass.go.
//
// The journal must never:
//
//   - acknowledge an entry before WriteThrough returns nil;
//   - retry a failed write or sync (the pages may be lost, so it fails permanently);
//   - mistake a stale block of a recycled file for a new one;
//   - truncate a corrupt commit that is followed by other commits;
//   - block in Append, or grow while the disk is full.
//
// # Files
//
//	journal/base     the State of each log at the start of the run
//	journal/base.copy
//	                 a second copy, written by the scrub
//	journal/0-1      shard 0's files, preallocated and recycled; ordered by the
//	journal/0-2      generation stored inside, not by name
//	journal/1-1      shard 1's files
//	odradek.journal-needed
//	                 exists while the node runs; identifies the run, so that a missing
//	                 journal directory is detected
//	odradek.log-states
//	                 exists after a clean shutdown; the final State of each log, in the
//	                 format of the base file
//
// A clean shutdown removes the journal directory (states.go), so Apache Kafka can start on the
// log directory. After a crash Kafka refuses to start, because it does not recognize that
// directory.
//
// A run lasts from one recovery to the next. Begin writes the next run's base file atomically
// (write, sync, rename, sync the directory). The previous run's journal files are then obsolete
// and are recycled.
//
//	          release: every log that needs the file syncs
//	          its segments and appends a State
//	   +------------------------------------------------------+
//	   v                                                      |
//	[ready] --> [current: generation g] --> [used: g-1] [used: g-2]
//
// # Frames
//
// Each group commit writes one frame: a header, entries, and zero padding to a block boundary.
// The format is private, and its integers are little-endian.
//
//	block 0                                      block n
//	+--------+-------+-------+--- ... ---+-------+---------+----------+
//	| header | entry | entry |           | entry | padding | next ... |
//	+--------+-------+-------+--- ... ---+-------+---------+----------+
//
//	header, 64 bytes:                     entry header, 48 bytes:
//	 0 magic       uint64                  0 kind        uint32
//	 8 run         uint64                  4 length      uint32  of the data
//	16 generation  uint64  of the file     8 topic id    16 bytes
//	24 sequence    uint64  first entry's  24 partition   uint64
//	32 oldest      uint64  generation     32 base        int64
//	40 shard       uint32  still needed   40 position    int64
//	44 entries     uint32                 48 data
//	48 length      uint32  of the entries
//	52 payload crc uint32  CRC-32C        base header, 64 bytes:
//	56 next        uint32                  0 magic, 8 run, 16 salt,
//	60 header crc  uint32  CRC-32C of     24 length      uint64
//	     the run's salt and bytes 0-59    32 shards      uint32
//	                                      36 entries     uint32
//	                                      40 flags       uint8   1: served
//	                                      41 zeros, 60 crc uint32 of the rest
//
// A frame is current only if its run, shard, generation and sequence have the expected values
// and its checksum, seeded with the run's salt, matches. The salt is random and never sent to
// clients, so a client cannot craft a record that looks like a frame.
//
// A frame with no entries and a nonzero next field ends a file; next is the number in the name of
// the following file. This end frame is durable before the following file is written.
//
// # Torn writes and corruption
//
// Only one commit is in flight at a time. After a crash only the last frame can be torn; it was
// never acknowledged, so replay discards it. A newer frame after an invalid one, or a gap in
// generations or sequences, means that durable data is corrupt. Replay then returns ErrCorrupt
// and truncates nothing.
//
// A running node finds corrupt frames with Scrub, and releases their files early, so that replay
// after a crash does not need them.
//
// Corruption of the last frame looks like a torn write. After one idle second, and on close,
// the journal therefore seals that frame by appending another with a Nothing entry. Only
// corruption of a frame that was still unsealed at a crash goes undetected.
//
// A frame with UnsyncedHeader entries can reach the device before the batches that they describe.
// Such a frame is sealed after 10 ms. If the node crashes before that, replay marks the frame's
// entries as InDoubt, and package log checks whether the batches are complete.
//
// Startup reads the files with needed entries, and the newest file to its end. It reads only the
// first block of the other files, which cannot hold newer entries unless an end frame names them.
//
// # Invariants
//
//   - committed <= appended, and neither decreases. Owner.Flushed reports only committed
//     entries.
//   - A frame with a Header entry is written only after the batch's segment is synced. For an
//     UnsyncedHeader, the sync finishes before the commit is reported and the next one starts.
//   - A used file is released only when every log that may need it has a newer State. The State
//     is durable before a frame records the release, and that frame is durable before the file
//     is overwritten.
//   - Space is always reserved for those States: Ready rejects data first.
//   - Releasing files always frees space, whatever the size of the States; see space.go.
//
// Read journal.go first, then commit.go, files.go, space.go and replay.go. See
// docs/internals/storage.md.
package journal
