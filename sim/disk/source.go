package disk

import (
	"time"

	"odradek/core/kafka"
	"odradek/sim/internal/disturbance"
)

// PinRange marks a range as queued for sending. Truncate must not remove it.
func (f *file) PinRange(position kafka.Position, length int64) {
	f.hold(1)
	f.node.pinRange(int64(position), length)
}

// UnpinRange undoes a PinRange.
func (f *file) UnpinRange(position kafka.Position, length int64) {
	f.hold(-1)
	f.node.unpinRange(int64(position), length)
}

// PinnedBehind implements env.PinnedFile.
func (f *file) PinnedBehind(position kafka.Position) bool {
	return f.node.pins > 0 || f.node.pinnedEnd() > int64(position)
}

// Pull reads bytes of a pinned range at the moment that the network transmits them, even if the
// handle is closed. n is less than len(p) at the end of the file, and 0 if a page is unreadable.
// waited is the time spent on the device.
func (f *file) Pull(p []byte, position kafka.Position) (n int, waited time.Duration) {
	first, end := f.node.span(int64(position), int64(len(p)))
	if f.node.has(first, end, bad) {
		f.mount.disk.disturb(disturbance.DiskError, 0)
		return 0, 0
	}
	if f.node.has(first, end, cold) {
		d := f.mount.disk
		waited = d.latency(d.config.Read, end-first)
		f.node.warm(first, end)
	}
	return f.node.read(p, int64(position)), waited
}
