// Package scan reads pages of records from a topic, forwards or backwards, across partitions.
//
// It sends plain ListOffsets and Fetch requests and keeps nothing between pages: a Cursor, which
// holds one offset per partition, is the whole state. Unlike a consumer, it knows when a range is
// exhausted, so transaction markers and compacted offsets never make it wait.
//
// Invariant: a Page holds exactly the matching records between its Older and Newer cursors. This
// also holds if a partition fails or the budget runs out, so paging neither skips nor repeats a
// record. Only the order across partitions, which follows timestamps, is best effort.
//
// Read page.go first, then lane.go.
package scan
