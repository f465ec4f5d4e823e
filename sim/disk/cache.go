package disk

import "odradek/core/kafka"

// Track starts tracking, unless the file has another handle. Tracking ends when a cold page is read
// or partly written, when the file is opened again, and on Disk.Corrupt.
func (f *file) Track() {
	if !f.closed && f.node.handles == 1 {
		f.node.tracker = f
	}
}

// Tracked reports whether the file is still tracked.
func (f *file) Tracked() bool { return !f.closed && f.node.tracker == f }

// Evict evicts the clean pages that lie entirely within a range.
func (f *file) Evict(position kafka.Position, length int64) {
	if f.closed || f.mount.lane.Gone() {
		return
	}
	end := int(min(int64(position)+length, f.node.size) / pageSize)
	for i := pagesOf(int64(position)); i < end; i++ {
		f.node.evict(i)
	}
}
