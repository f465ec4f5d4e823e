package crashimage

import (
	"slices"
	"strings"

	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/sim/chance"
	"odradek/sim/disk"
)

// Some images also lack a log with acknowledged records, as after an operator's mistake. Recovery
// must then restore the records from the journal or report their loss. It must never continue with
// an empty log, not even after a second crash.

// crash.missing begins with one of these.
const (
	missingDisk      = "the disk "
	missingDirectory = "the directory "
)

// removeLog removes the directory of a random log from the image, or unmounts its disk.
func (t *trial) removeLog() {
	n := t.node
	logs := slices.DeleteFunc(slices.Clone(n.logs), func(p *logGuarantee) bool {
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
			t.crash.missing = missingDisk + dir.Path
			return
		}
	}
	for _, d := range t.machine.Disks() {
		if d.RemoveAll(name) {
			t.crash.missing = missingDirectory + name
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

// isCorrupt reports whether the files of a log have suffered more than crashes. An empty name
// stands for the metadata log and the other files of the node.
func (t *trial) isCorrupt(dir string) bool {
	if t.node.lostDisk || strings.HasPrefix(t.crash.missing, missingDisk) {
		return true
	}
	if dir == "" {
		dir = log.DirName(kafka.MetadataTopic, 0)
	}
	return t.crash.missing == missingDirectory+dir ||
		slices.ContainsFunc(t.node.Disks(), func(d *disk.Disk) bool { return d.IsCorrupt(dir) })
}
