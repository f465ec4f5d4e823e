package crashimage

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/sim/chance"
)

// Some images also lack a log with acknowledged records, as after an operator's mistake. Recovery
// must then restore the records from the journal or report their loss. It must never continue with
// an empty log, not even after a second crash.

// removeLog removes the directory of a random log from the image, or unmounts its disk.
func (t *trial) removeLog() {
	n := t.node
	logs := slices.DeleteFunc(slices.Clone(n.logs), func(p *logPromise) bool {
		return p.state != kept || p.requiredEnd(true) == 0 || !n.isReliedOn(n.metadata, p.id)
	})
	if len(logs) == 0 {
		return
	}
	draw := chance.New(t.crash.seed, "missing log")
	name := logs[draw.Below(uint64(len(logs)))].log.Dir()
	for i, dir := range t.machine.LogDirs {
		if dir.Disk != t.machine.Disk() && dir.Disk.Names(name) != nil && draw.OneIn(2) {
			t.machine.LogDirs[i] = t.machine.AddDisk(dir.Path)
			t.crash.missing = "the disk " + dir.Path
			return
		}
	}
	for _, d := range t.machine.Disks() {
		if d.RemoveAll(name) {
			t.crash.missing = "the directory " + name
		}
	}
}

// isReliedOn reports whether the node could be elected with its log of a partition. Any other
// replica may replace a missing log with an empty one.
func (n *node) isReliedOn(img *image.Image, id kafka.TopicPartition) bool {
	if !n.inCluster || id == metadataLogID() {
		return true
	}
	p := img.Partition(id)
	return p != nil && (slices.Contains(p.ISR, n.id) || slices.Contains(p.ELR, n.id))
}

// isDamaged reports whether the image has suffered more than crashes.
func (t *trial) isDamaged() bool { return t.node.damaged || t.crash.missing != "" }
