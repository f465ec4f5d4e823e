package broker

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"odradek/core/journal/disktest"
	"odradek/core/protocol/dirstate"
	"odradek/dev/testkit/suite"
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
	suite.LongOnly(t)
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

func (n *diskNode) expectOffline(paths ...string) {
	n.t.Helper()
	suite.NoError(n.t, n.halted)
	if got := n.shard.FailedLogDirs(); !slices.Equal(got, paths) {
		n.t.Fatalf("the offline directories are %v, want %v", got, paths)
	}
}

func TestTheMountPointOfAnUnmountedDiskIsNotFormatted(t *testing.T) {
	for _, upgraded := range []bool{false, true} {
		n := newDiskNode(t)
		if upgraded { // Odradek 0.4 records no paths
			text, err := n.disks["m"].Bytes("meta.properties")
			suite.NoError(t, err)
			n.write("m", "meta.properties", regexp.MustCompile(`odradek\..*\n`).ReplaceAll(text, nil))
		}
		unmounted := n.disks["b"]
		delete(n.disks, "b")
		n.boot("m", "a", "b")
		n.expectOffline("b")
		n.boot("m", "a", "b", "added")
		n.expectOffline("b")
		n.expect(map[string]int64{"a": 1})
		if files := n.listing("b"); files != "[]\n" {
			t.Errorf("the mount point has %s", files)
		}
		n.disks["b"] = unmounted
		n.boot("m", "a", "b", "added")
		n.expect(map[string]int64{"a": 2, "b": 1})
	}
}

func TestReplacedDisksNeedInit(t *testing.T) {
	n := newDiskNode(t)
	delete(n.disks, "a")
	delete(n.disks, "b")
	n.boot("m", "a", "b")
	if !strings.Contains(fmt.Sprint(n.halted), "`odradek init b`") {
		t.Fatalf("without any data disk, the node is halted by %v", n.halted)
	}
	n.write("b", dirstate.InitializedFile, nil)
	n.boot("m", "a", "b")
	n.expectOffline("a")
	n.boot("m", "b")
	n.boot("m", "a", "b") // a path that has left log.dirs is new
	n.expectOffline()
}
