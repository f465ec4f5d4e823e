// Package segment stores a log's batches in files. It handles bytes, offsets and descriptors.
// Package log decides when to roll, sync, truncate or delete, and writes the journal entries.
//
//	Segment      one .log file and its indexes
//	Chain        the segments of a partition, in offset order
//	Pool         the open files of a shard's logs on one disk, within a limit
//	WriteBuffer  recent small appends, written with one call for many of a segment
//	Writeback    the pacing of writeback, which keeps later syncs short
//
// A task that blocks while it uses a segment's files must call Segment.Acquire first, or the pool
// may close them. A failed sync of a .log file is never retried: later syncs return its error.
//
// Read segment.go first, then chain.go and pool.go.
package segment
