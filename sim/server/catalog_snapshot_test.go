package server_test

import (
	"strings"
	"testing"
	"time"
)

// reportDelay is enough for a first write to reach the metadata.
const reportDelay = 2 * time.Second

func (r *diskRig) hasWarned(text string) bool { return strings.Contains(r.warnings.String(), text) }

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
			restore := backUpDisk(r.node)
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
			if !r.hasWarned("older than the node's last run") || !r.hasWarned("restarted uncleanly") {
				t.Errorf("warnings:\n%s", &r.warnings)
			}
			r.node.Disk().Put(ordersDir+"/partition.metadata", r.topicIDFile())
			r.expectEmptyAfterRestart()
		})
	}
}

func TestAnUndetectedLiveSnapshotNamesItsEmptyPartitions(t *testing.T) {
	r := newDiskRig(t, rigOptions{cluster: true})
	restore := backUpDisk(r.node)
	r.create()
	r.peer.Kill()
	r.losePower()
	restore()
	r.startNode(r.peer)
	r.expectEmptyAfterRestart()
	if !r.hasWarned("partitions [orders-0]") {
		t.Errorf("warnings:\n%s", &r.warnings)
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
	if r.hasWarned("older than the node's last run") {
		t.Errorf("warnings:\n%s", &r.warnings)
	}
}
