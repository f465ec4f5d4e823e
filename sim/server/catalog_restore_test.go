package server_test

import (
	"testing"
	"time"

	"odradek/sim"
)

// The restored metadata and catalogue both place the replica in the source of a later move.
func TestAMoveOutlivesARestoreOfTheMetadataDisk(t *testing.T) {
	r := newWrittenRig(t, twoDisks())
	r.world.RunFor(time.Second)
	r.stop()
	restore := backUpFiles(r.node.Disk())
	r.start()
	if !r.move() {
		t.Fatal("the replica has not moved")
	}
	r.produce()
	r.world.RunFor(time.Second)
	r.stop()
	restore()
	r.start()
	r.expectOnline()
}

// newStaleRig returns a stopped node whose catalogue predates the partition's first record. The
// disk with that record is absent, and no other shows that the catalogue was restored.
func newStaleRig(t *testing.T, history string) (r *diskRig, absent sim.LogDir) {
	r = newDiskRig(t, twoDisks())
	r.create()
	if history != "unrecorded" {
		r.stop()
		r.start()
	}
	restore := r.backUpDisk(r.node)
	if history == "moved" {
		r.move()
	}
	r.produce()
	absent = r.node.LogDirs[r.home()]
	other := r.node.LogDirs[1-r.home()]
	r.world.RunFor(time.Second)
	r.node.Kill()
	restore()
	r.node.LogDirs = []sim.LogDir{other}
	return r, absent
}

func TestOnlyItsDiskProvesThatAReplicaIsEmpty(t *testing.T) {
	for _, history := range []string{"unrecorded", "recorded", "moved"} {
		t.Run(history+", the disk returns", func(t *testing.T) {
			r, absent := newStaleRig(t, history)
			for _, stop := range []func(){r.losePower, r.stop} {
				r.start()
				r.expectOffline()
				stop()
			}
			r.node.LogDirs = append(r.node.LogDirs, absent)
			r.start()
			r.expectOnline()
		})
		t.Run(history+", the loss is accepted", func(t *testing.T) {
			r, _ := newStaleRig(t, history)
			r.start()
			r.node.Kill()
			r.node.LogDirs[0].Disk.Put(ordersDir+"/partition.metadata", r.topicIDFile())
			r.expectEmptyAfterRestart()
		})
	}
}

// The original has a higher run number than the backup, but lacks what was written to that.
func TestADiskThatReturnsAfterItsBackupMakesARestartUnclean(t *testing.T) {
	r := newReplicatedRig(t)
	data := r.node.LogDirs[0].Disk
	r.stop()
	mountBackup := backUpFiles(data)
	for range 2 {
		r.start()
		r.stop()
	}
	mountOriginal := backUpFiles(data)
	mountBackup()
	r.start()
	r.assign(rigTimeout, 1, 2)
	r.produce()
	r.stop()
	mountOriginal()
	r.expectRestart(true)
}

func TestAReplicaOnADiskThatIsNewerThanTheBackupStaysOffline(t *testing.T) {
	r := newDiskRig(t, rigOptions{dataDirs: []string{"/a"}})
	r.create()
	r.stop()
	restore := r.backUpDisk(r.node)
	all := []sim.LogDir{r.node.LogDirs[0], r.node.AddDisk("/b")}
	r.node.LogDirs = all
	r.start()
	r.move()
	r.produce()
	r.world.RunFor(time.Second)
	r.stop()
	restore()
	r.node.LogDirs = all[:1]
	r.start()
	r.expectOffline()
	r.stop()
	r.node.LogDirs = all
	r.start()
	r.expectOnline()
}
