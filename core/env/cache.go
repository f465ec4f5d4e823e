package env

import "odradek/core/kafka"

// TrackedFile is implemented by a File that can tell whether its cached pages still hold the bytes
// that it wrote. Such bytes have never been read back from the device, so they need no
// verification.
type TrackedFile interface {
	// Track starts tracking, if that is possible. Call it at most once.
	Track()
	// Tracked reports whether, since Track, no page of the file has been read from the device and no
	// other handle has had the file open. It may return false at any time, and then stays false.
	Tracked() bool
}

// EvictingFile is implemented by a File whose pages can be dropped from the page cache.
type EvictingFile interface {
	// Evict drops the pages within a range that have been written back. It is a hint, does not block
	// and does not change the file's contents.
	Evict(position kafka.Position, length int64)
}
