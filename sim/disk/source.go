package disk

import (
	"odradek/core/kafka"
	"odradek/sim/internal/disturbance"
	"odradek/sim/internal/schedule"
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

// PinnedBehind implements env.File.
func (f *file) PinnedBehind(position kafka.Position) bool {
	return f.node.pins > 0 || f.node.pinnedEnd() > int64(position)
}

// Pull reads bytes of a pinned range at the moment that the network transmits them, even if the
// handle is closed. It returns less than len(p) at the end of the file, and 0 if a page is
// unreadable. The sender's lane is blocked while the device reads.
func (f *file) Pull(p []byte, position kafka.Position, sender *schedule.Lane) int {
	d := f.mount.disk
	first, end := f.node.span(int64(position), int64(len(p)))
	if f.node.has(first, end, bad) {
		d.disturb(disturbance.DiskError, 0)
		return 0
	}
	if f.node.has(first, end, cold) {
		until := d.after(d.latency(d.config.Read, end-first))
		sender.Busy(until)
		if d.stallUntil > d.scheduler.Now() {
			d.senders = append(d.senders, blockedSender{sender, until})
		}
		f.node.warm(first, end)
	}
	return f.node.read(p, int64(position))
}

// blockedSender is a lane that has waited in Pull for a stalled device.
type blockedSender struct {
	lane  *schedule.Lane
	until kafka.Instant
}

// releaseSenders ends those waits when a stall ends early.
func (d *Disk) releaseSenders() {
	for _, s := range d.senders {
		s.lane.CancelBusy(s.until)
	}
	d.senders = nil
}
