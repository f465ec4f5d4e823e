package disk

import (
	"strings"

	"odradek/core/env"
	"odradek/sim/fault"
	"odradek/sim/internal/disturbance"
)

// Descriptors is the table of open files that the disks of a machine share. As on Linux, a closed
// file keeps its descriptor while it is pinned, and listing a directory needs one.
type Descriptors struct {
	disks []*Disk
	// limit applies while limited is set.
	limit   int
	limited bool
	// OnSegmentOpened, if set, is called with a shard's number of open segments on one disk.
	OnSegmentOpened func(segments int)
	// OnSegmentCreated, if set, is called with the name of each new segment.
	OnSegmentCreated func(name string)
}

// Descriptors returns the disk's descriptor table.
func (d *Disk) Descriptors() *Descriptors {
	if d.descriptors == nil {
		d.descriptors = &Descriptors{disks: []*Disk{d}}
	}
	return d.descriptors
}

// Share attaches a new disk to the table.
func (t *Descriptors) Share(d *Disk) { d.descriptors, t.disks = t, append(t.disks, d) }

// Open returns the number of descriptors in use.
func (t *Descriptors) Open() (open int) {
	for _, d := range t.disks {
		for _, m := range d.mounts {
			open += m.descriptors
		}
	}
	return open
}

// Limit caps the number of descriptors in use, until Unlimit or Disk.Heal.
func (t *Descriptors) Limit(most int) {
	t.disks[0].recordWhile(fault.NodeNoDescriptors, noDescriptors, true)
	t.limit, t.limited = most, true
	t.disks[0].disturbWhile(disturbance.NoDescriptors, t, true)
}

// Unlimit undoes Limit.
func (t *Descriptors) Unlimit() {
	t.disks[0].recordWhile(fault.NodeNoDescriptors, noDescriptors, false)
	t.limited = false
	t.disks[0].disturbWhile(disturbance.NoDescriptors, t, false)
}

// needDescriptor fails if the process has no descriptor left.
func (m *Mount) needDescriptor() error {
	t := m.disk.descriptors
	if t == nil || !t.limited || m.lane.Gone() || t.Open() < t.limit {
		return nil
	}
	return env.ErrNoDescriptors
}

// hold changes the number of references to a file's descriptor: its handle and its pins.
func (f *file) hold(change int) {
	before, m := f.holds, f.mount
	if f.holds += change; (before > 0) == (f.holds > 0) {
		return
	}
	if m.descriptors += change; !strings.HasSuffix(f.name, ".log") {
		return
	}
	m.segments += change
	t := m.disk.descriptors
	if change < 0 || t == nil || m.lane.Gone() {
		return
	}
	if t.OnSegmentOpened != nil {
		t.OnSegmentOpened(m.segments)
	}
	if t.OnSegmentCreated != nil && f.size == 0 {
		t.OnSegmentCreated(f.name)
	}
}

const (
	// ReserveInodes is the usual reserve of inodes, as in package diskio.
	ReserveInodes = 512
	// inodesToResume is the number of free inodes that ends a shortage.
	inodesToResume = 16
)

// inodes counts the remaining inodes while a limit is in effect.
type inodes struct {
	limited, out bool
	// free counts the ordinary inodes and aside the reserved ones. A released inode refills the
	// reserve first, up to reservedMax.
	free, reserved, reservedMax int
}

// LimitInodes sets the numbers of free and reserved inodes, until UnlimitInodes or Heal. The disk
// reports OutOfInodes once a call has needed a reserved inode. If noticed is set, it reports
// OutOfInodes from the start.
func (d *Disk) LimitInodes(free, aside int, noticed bool) {
	d.UnlimitInodes()
	d.inodes = inodes{limited: true, out: noticed, free: free, reserved: aside, reservedMax: aside}
	d.disturbWhile(disturbance.DiskFull, &d.inodes, true)
	d.recordWhile(fault.DiskNoInodes, noInodes, true)
}

// UnlimitInodes undoes LimitInodes.
func (d *Disk) UnlimitInodes() {
	d.recordWhile(fault.DiskNoInodes, noInodes, false)
	if d.inodes.lackReserve() {
		d.reserveRestoredAt = d.scheduler.Now()
	}
	d.inodes = inodes{}
	d.disturbWhile(disturbance.DiskFull, &d.inodes, false)
}

func (n *inodes) lackReserve() bool { return n.limited && n.reservedMax == 0 }

// need fails if no inode is left, not even in the reserve.
func (n *inodes) need() error {
	if n.out = n.out || n.limited && n.free == 0; n.limited && n.free+n.reserved == 0 {
		return env.ErrNoInodes
	}
	return nil
}

func (n *inodes) take() {
	if n.free > 0 {
		n.free--
	} else if n.reserved > 0 {
		n.reserved--
	}
}

func (n *inodes) release() {
	if n.reserved < n.reservedMax {
		n.reserved++
	} else if n.limited {
		n.free++
		n.out = n.out && n.free < inodesToResume
	}
}

// OutOfInodes implements env.Disk.
func (m *Mount) OutOfInodes() bool { return m.disk.inodes.out }
