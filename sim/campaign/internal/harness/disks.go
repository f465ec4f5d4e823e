package harness

import (
	"slices"
	"strings"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/sim"
	"odradek/sim/disk"
)

// mountedDir is a log directory of a node's current process.
type mountedDir struct {
	disk         *disk.Disk
	errorsAtBoot int
	brokenAtBoot bool
}

func (m mountedDir) failed() bool { return m.brokenAtBoot || m.disk.Harm().Errors > m.errorsAtBoot }

// noteLogDirs records the directories of a process that is starting.
func (n *Node) noteLogDirs() {
	n.mounted = nil
	for _, d := range n.LogDirs {
		n.mounted = append(n.mounted, mountedDir{d.Disk, d.Disk.Harm().Errors,
			d.Disk.Broken() || d.Disk == n.MountPoint})
	}
}

// HasFailedLogDir reports whether one of a node's log directories was missing at startup or has had
// an I/O error since. That directory's replicas may be offline until a restart. It returns false
// for a node without LogDirs.
func (n *Node) HasFailedLogDir() bool { return slices.ContainsFunc(n.mounted, mountedDir.failed) }

// logDirsJustify reports whether failed log directories explain a halt: either all have failed, or
// the broker could not report a failure to the controller in time.
func (n *Node) logDirsJustify(reason error) bool {
	return n.HasFailedLogDir() && (strings.Contains(reason.Error(), config.LogDirFailureTimeoutMs) ||
		!slices.ContainsFunc(n.mounted, func(m mountedDir) bool { return !m.failed() }))
}

// Copies returns the entries of LogDirs that contain the named directory.
func (n *Node) Copies(name string) []sim.LogDir {
	return slices.DeleteFunc(slices.Clone(n.LogDirs),
		func(d sim.LogDir) bool { return d.Disk.Names(name) == nil })
}

// DiskOf returns the disk that contains a partition's directory.
func (n *Node) DiskOf(name string) *disk.Disk {
	if copies := n.Copies(name); len(copies) > 0 {
		return copies[0].Disk
	}
	return n.Disk()
}

// slowUntil returns the time at which the last operation delayed by a fault completes, on a disk or
// in the object store.
func (n *Node) slowUntil() (until kafka.Instant) {
	until = n.Run.StoreSlowUntil()
	for _, d := range n.Disks() {
		until = max(until, d.SlowUntil())
	}
	return until
}

// lackedReserve reports whether any disk has been without its reserved space since startup.
func (n *Node) lackedReserve() bool {
	return slices.ContainsFunc(n.Disks(), func(d *disk.Disk) bool { return !d.HadReserve(n.booted) })
}
