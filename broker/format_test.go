package broker

import (
	"testing"

	"odradek/core/journal/disktest"
)

type diskSet = map[string]*disktest.Disk

// crashesWhileFormatting starts a node, and returns what a crash before each disk operation would
// leave, up to the creation of the first journal.
func crashesWhileFormatting(t *testing.T, disks diskSet,
	crash func(*disktest.Disk) *disktest.Disk) (images []diskSet) {
	n := &diskNode{testNode: &testNode{t: t}, disks: disks, boots: uint64(len(disks))}
	formatted := false
	n.before = func(op disktest.Op) error {
		if formatted {
			return nil
		}
		formatted = op.Name == "journal"
		image := diskSet{}
		for name, disk := range n.disks {
			image[name] = crash(disk)
		}
		images = append(images, image)
		return nil
	}
	n.boot("m", "a")
	return images
}

// The first startup is killed at each step, and the second loses power at each step.
//
//soak:exhaustive
func TestFormattingSurvivesAKillAndThenAPowerLoss(t *testing.T) {
	loseUnsynced := func(d *disktest.Disk) *disktest.Disk {
		return d.PowerLoss(func(int) int { return 0 })
	}
	for i, killed := range crashesWhileFormatting(t, diskSet{}, (*disktest.Disk).Kill) {
		for j, disks := range crashesWhileFormatting(t, killed, loseUnsynced) {
			n := &diskNode{testNode: &testNode{t: t}, disks: disks, boots: 5}
			n.boot("m", "a")
			if n.halted != nil {
				t.Fatalf("kill at step %d, power loss at step %d: %v", i, j, n.halted)
			}
		}
	}
}
