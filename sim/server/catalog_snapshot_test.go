package server_test

import (
	"strings"
	"testing"
	"time"

	"odradek/sim"
)

// reportDelay is enough for a first write to reach the metadata.
const reportDelay = 2 * time.Second

func (r *diskRig) hasLogged(text string) bool { return strings.Contains(r.messages.String(), text) }

func TestAPartitionThatIsNewerThanALiveSnapshotStaysOffline(t *testing.T) {
	for name, stop := range map[string]func(*diskRig){
		"immediate shutdown": func(r *diskRig) {
			r.stop()
			r.world.RunFor(reportDelay)
		},
		"crash": func(r *diskRig) {
			r.world.RunFor(reportDelay)
			r.losePower()
		},
		"crash with the controller": func(r *diskRig) {
			r.world.RunFor(reportDelay)
			r.peer.Kill()
			r.losePower()
			r.startNode(r.peer)
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newDiskRig(t, rigOptions{cluster: true})
			restore := r.backUpDisk(r.node)
			r.create()
			r.produce()
			stop(r)
			restore()
			r.crashDuringStartup()
			for _, stop := range []func(){r.losePower, r.stop} {
				r.start()
				r.expectOffline()
				stop()
			}
			if !r.hasLogged("older than the node's last run") || !r.hasLogged("restarted uncleanly") {
				t.Errorf("log:\n%s", &r.messages)
			}
			r.node.Disk().Put(ordersDir+"/partition.metadata", r.topicIDFile())
			r.expectEmptyAfterRestart()
		})
	}
}

func TestAnUndetectedLiveSnapshotNamesItsEmptyPartitions(t *testing.T) {
	r := newDiskRig(t, rigOptions{cluster: true})
	restore := r.backUpDisk(r.node)
	r.create()
	r.peer.Kill()
	r.losePower()
	restore()
	r.startNode(r.peer)
	r.expectEmptyAfterRestart()
	if !r.hasLogged("partitions [orders-0]") {
		t.Errorf("log:\n%s", &r.messages)
	}
}

func TestACrashIsNotTakenForALiveSnapshot(t *testing.T) {
	r := newWrittenRig(t, rigOptions{cluster: true})
	for _, losesCatalog := range []bool{false, true, false} {
		for _, delay := range []time.Duration{0, reportDelay} {
			r.world.RunFor(delay)
			r.node.PowerLoss()
			if losesCatalog {
				r.node.Disk().RemoveAll(catalogFile)
			}
			r.create()
			r.expectEmptyAfterRestart()
		}
	}
	if r.hasLogged("older than the node's last run") {
		t.Errorf("log:\n%s", &r.messages)
	}
}

// newReplicatedRig returns a rig whose partition has a record on both brokers.
func newReplicatedRig(t *testing.T) *diskRig {
	r := newWrittenRig(t, rigOptions{cluster: true, dataDirs: []string{"/a"}})
	r.assign(rigTimeout, 1, 2)
	r.world.RunFor(reportDelay)
	return r
}

func (r *diskRig) expectRestart(unclean bool) {
	r.t.Helper()
	r.messages.Reset()
	r.crashDuringStartup()
	r.start()
	r.expectOnline()
	if r.hasLogged("restarted uncleanly") != unclean {
		r.t.Errorf("want an unclean restart: %v; log:\n%s", unclean, &r.messages)
	}
}

func TestAShutdownRevealsALiveSnapshot(t *testing.T) {
	for name, whole := range map[string]bool{"whole node": true, "data disk": false} {
		t.Run(name, func(t *testing.T) {
			r := newReplicatedRig(t)
			restoreMetadata := r.backUpDisk(r.node)
			restoreData := backUpFiles(r.node.LogDirs[0].Disk)
			r.produce()
			r.stop()
			restoreData()
			if whole {
				restoreMetadata()
			}
			r.expectRestart(true)
			r.stop()
			r.expectRestart(false)
			r.losePower()
			r.expectRestart(false)
		})
	}
}

func TestAMoveRevealsALiveSnapshot(t *testing.T) {
	r := newWrittenRig(t, rigOptions{cluster: true, dataDirs: []string{"/a", "/b"}})
	r.world.RunFor(reportDelay)
	source := r.node.LogDirs[r.home()]
	restoreMetadata := r.backUpDisk(r.node)
	restoreSource := backUpFiles(source.Disk)
	r.move()
	r.produce()
	r.world.RunFor(reportDelay)
	r.losePower()
	restoreMetadata()
	restoreSource()
	r.node.LogDirs = []sim.LogDir{source}
	r.start()
	r.expectOffline()
}
