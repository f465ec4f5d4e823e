// Package digest records which batches a segment has, in a few bytes per megabyte.
//
// Nothing in a batch names its log, so the batches that a lost or misdirected write leaves in a
// file can pass every check of their own. A segment is therefore divided into spans, each with a
// digest of the positions, base offsets and CRCs of its batches, which are all in their headers.
//
// Comparing a batch means reading its whole span. Spans start short and are merged as the segment
// grows, so that a reader near the end reads little, and a full segment has few:
//
//	|       span       |       span       |  span  | span |  |  |
//
// Scattered reads of 64 KiB would read 15 to 30 times their bytes, so only sequential readers
// compare digests.
//
// The digests of a 1 GiB segment add about 5 KB to the log's State, and those of 100 MiB about 2
// KB. Each checkpoint rewrites them all, so 1 TiB of active logs in large segments adds about 5 MB
// to every 128 MiB of the shard's journal.
//
// The package does no I/O. See docs/internals/integrity.md.
package digest
