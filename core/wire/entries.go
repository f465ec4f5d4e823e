package wire

// Limits for the hand-written request parsers.
const (
	// RequestEntriesMax limits the total number of topics and partitions in a Produce or Fetch
	// request. It exceeds the partitions that a broker can hold, and bounds a request's allocations to
	// about 10 MiB for any frame size limit. It also limits the partitions of one leader that a shard
	// can follow, because the first Fetch of a session lists them all.
	RequestEntriesMax = 1 << 17
	// entriesKept is the largest slice capacity kept for the next request. Without a limit, huge
	// requests would pin memory in every pooled struct.
	entriesKept = 1 << 13
)

// rewind truncates a slice for the next request without clearing it. It returns nil if the slice is
// too large to keep.
func rewind[T any](entries []T) []T {
	if cap(entries) > entriesKept {
		return nil
	}
	return entries[:0]
}

// recycle is like rewind, but first clears the elements so that they do not keep a request frame
// from being garbage collected. It clears only up to the slice's length, so a large capacity costs
// nothing.
func recycle[T any](entries []T) []T {
	clear(entries)
	return rewind(entries)
}

// extend adds count elements, which may hold stale values, and returns the slice and the added
// part. If the capacity is too small, it starts a new slice without copying, so parts returned
// earlier stay valid.
func extend[T any](entries []T, count int) (all, added []T) {
	from := len(entries)
	if cap(entries)-from >= count {
		all = entries[:from+count]
		return all, all[from : from+count : from+count]
	}
	all = make([]T, count, max(count, 2*cap(entries)))
	return all, all[:count:count]
}
