package server_test

import (
	"bytes"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/core/metadata/config"
	"odradek/sim"
)

const recoveryPointsFile = "recovery-point-offset-checkpoint"

// newWrittenRig returns a rig whose partition has a record.
func newWrittenRig(t *testing.T, o rigOptions) *diskRig {
	r := newDiskRig(t, o)
	r.create()
	r.produce()
	if len(r.acknowledged) != 1 {
		t.Fatal("the record was not acknowledged")
	}
	return r
}

func twoDisks() rigOptions { return rigOptions{dataDirs: []string{"/a", "/b"}} }

func (r *diskRig) topicIDFile() []byte {
	return fmt.Appendf(nil, "version: 0\ntopic_id: %s\n", r.topic)
}

// expectEmptyAfterRestart checks that a remedy has accepted the loss of the records.
func (r *diskRig) expectEmptyAfterRestart() {
	r.cluster.WaiveCommittedRecords("orders")
	r.t.Helper()
	clear(r.acknowledged)
	r.crashDuringStartup()
	r.start()
	r.expectOnline()
	r.produce()
	if r.acknowledged[0] == nil {
		r.t.Fatal("no record was written at offset 0")
	}
}

func TestAMissingLogWithoutAStateStaysOfflineAfterACrash(t *testing.T) {
	for name, lost := range map[string][]string{
		"catalogue":      {recoveryPointsFile},
		"recovery point": {catalogFile},
	} {
		t.Run("known from the "+name, func(t *testing.T) {
			s := newReplicaSetWithControllers(t, config.FlushDurable, "1")
			s.steps(s.second.Stop, s.third.Stop, s.first.Stop)
			restore := backUpDir(s.first.Disk(), ordersDir)
			for _, name := range append(lost, ordersDir, logStatesFile) {
				s.first.Disk().RemoveAll(name)
			}
			s.steps(s.first.Start, s.first.Kill, s.first.Start, s.second.Start)
			if s.first.Replica("orders", 0) != nil || strayBytes(s.second) != nil {
				t.Fatal("the last ISR member has restarted empty")
			}
			s.steps(s.first.Stop, restore, s.first.Start)
			s.do(s.readAll)
		})
	}
}

func TestAPartitionThatIsNewerThanABackupStaysOffline(t *testing.T) {
	for name, stop := range map[string]func(*diskRig){
		"clean shutdown": (*diskRig).stop,
		"crash":          (*diskRig).losePower,
		"no catalogue": func(r *diskRig) {
			r.stop()
			r.node.Disk().RemoveAll(catalogFile)
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newDiskRig(t, rigOptions{cluster: true})
			stop(r)
			restore := r.backUpDisk(r.node)
			r.start()
			r.create()
			r.produce()
			r.stop()
			restore()
			for _, stop := range []func(){r.losePower, r.stop} {
				r.start()
				r.expectOffline()
				stop()
			}
			r.node.Disk().Put(ordersDir+"/partition.metadata", r.topicIDFile())
			r.expectEmptyAfterRestart()
		})
	}
}

func TestAPartitionThatIsCreatedWhileItsNodeIsDownStartsEmpty(t *testing.T) {
	r := newWrittenRig(t, rigOptions{cluster: true})
	r.stop() // leaves a recovery point with the partition's name
	r.start()
	r.node.PowerLoss() // the controller does not notice that at once
	r.create()
	r.expectEmptyAfterRestart()
}

func TestRemovingTheRecoveryPointAcceptsALoss(t *testing.T) {
	for _, adopted := range []bool{false, true} {
		r := newWrittenRig(t, rigOptions{})
		r.stop()
		if adopted {
			r.node.Disk().RemoveAll(catalogFile)
		}
		r.node.Disk().RemoveAll(ordersDir)
		r.node.Disk().RemoveAll(logStatesFile)
		for range 2 {
			r.start()
			r.expectOffline()
			r.stop()
		}
		r.node.Disk().Put(recoveryPointsFile, []byte("0\n0\n"))
		r.expectEmptyAfterRestart()
	}
}

func TestAnEmptyReplicaOutlivesTheSourceOfItsMove(t *testing.T) {
	r := newDiskRig(t, twoDisks())
	r.create()
	r.stop()
	r.start()
	r.world.RunFor(time.Second)
	r.move()
	target := r.node.LogDirs[r.home()]
	r.losePower()
	r.node.LogDirs = []sim.LogDir{target}
	r.expectEmptyAfterRestart()
}

func TestADrainedDiskDoesNotOutdateTheCatalogue(t *testing.T) {
	r := newDiskRig(t, twoDisks())
	r.create()
	r.stop() // leaves a recovery point
	r.start()
	r.move()
	r.node.Kill()
	r.start()
	r.expectOnline()
	if r.hasLogged("rebuilt the replica catalogue") {
		t.Errorf("log:\n%s", &r.messages)
	}
}

func TestAMovedReplicaDoesNotNeedItsSource(t *testing.T) {
	r := newWrittenRig(t, twoDisks())
	r.world.RunFor(time.Second)
	r.move()
	target := r.node.LogDirs[r.home()]
	r.losePower()
	r.node.LogDirs = []sim.LogDir{target}
	r.start()
	r.expectOnline()
}

func TestAnInterruptedCreationIsNoAcceptedLoss(t *testing.T) {
	r := newWrittenRig(t, twoDisks())
	other := r.node.LogDirs[1-r.home()]
	r.node.LogDirs = []sim.LogDir{other}
	r.node.Kill()
	other.Disk.Put(ordersDir+"/partition.metadata", r.topicIDFile())
	for range 2 {
		r.start()
		r.expectOffline()
		r.node.Kill()
	}
	other.Disk.Put(ordersDir+"/partition.metadata", r.topicIDFile())
	r.expectEmptyAfterRestart()
}

func TestTheFirstRecordWaitsForTheCatalogue(t *testing.T) {
	r := newDiskRig(t, twoDisks())
	r.create()
	r.world.RunFor(time.Second)
	for _, first := range []bool{true, false} {
		end := r.world.Now().Plus(500 * time.Millisecond)
		r.node.Disk().StallUntil(end)
		r.produce()
		if waited := r.world.Now() >= end; waited != first {
			t.Errorf("first record: %v; waited for the metadata disk: %v", first, waited)
		}
	}
	if len(r.acknowledged) != 2 {
		t.Errorf("%d of 2 records were acknowledged", len(r.acknowledged))
	}
}

// Putting an old catalogue back has the same result as a run of release 0.4.
func TestAnOutdatedCatalogueIsDetected(t *testing.T) {
	for _, stop := range []func(*diskRig){(*diskRig).stop, (*diskRig).losePower} {
		r := newDiskRig(t, twoDisks())
		r.create()
		r.stop()
		old, _ := r.node.Disk().Contents(catalogFile)
		r.start()
		r.produce()
		all := r.node.LogDirs
		other := all[1-r.home()]
		stop(r)
		r.node.Disk().Put(catalogFile, old)
		r.node.LogDirs = []sim.LogDir{other}
		r.crashDuringStartup()
		r.start()
		r.expectOffline()
		r.stop()
		r.node.LogDirs = all
		r.start()
		r.expectOnline()
	}
}

func TestAnOutdatedCatalogueStillKnowsOfAMove(t *testing.T) {
	r := newWrittenRig(t, twoDisks())
	r.world.RunFor(time.Second)
	source := r.node.LogDirs[r.home()]
	restore := backUpFiles(source.Disk)
	r.move()
	r.produce()
	r.losePower()
	restore()
	contents, _ := r.node.Disk().Contents(catalogFile)
	clear(contents[64:128]) // the seal
	r.node.Disk().Put(catalogFile, contents)
	r.node.LogDirs = []sim.LogDir{source}
	r.start()
	r.expectOffline()
}

func TestARestoredDataDiskMakesARestartUnclean(t *testing.T) {
	r := newWrittenRig(t, rigOptions{cluster: true, dataDirs: []string{"/a"}})
	r.stop()
	restore := backUpFiles(r.node.LogDirs[0].Disk)
	r.start()
	r.assign(rigTimeout, 1, 2)
	r.produce()
	r.peer.Stop()
	r.await("the peer exits", func() bool { return !r.peer.Up() })
	r.node.Kill()
	restore()
	r.crashDuringStartup()
	r.startNode(r.peer)
	r.start()
	r.expectOnline()
}

// The journal cannot be replayed into a missing directory. If that returns later, its files and
// its tail file must together reach the journal's end.
func TestADirectoryReturnsAfterItsJournalIsGone(t *testing.T) {
	for _, c := range []struct{ complete, hasTail bool }{{true, false}, {false, true}, {}} {
		r := newWrittenRig(t, rigOptions{})
		restore := backUpDir(r.node.Disk(), ordersDir)
		r.produce()
		r.node.Kill()
		if c.complete {
			restore = backUpDir(r.node.Disk(), ordersDir)
		}
		r.node.Disk().RemoveAll(ordersDir)
		r.start()
		r.node.Kill()
		restore()
		for _, name := range r.node.Disk().Names("") {
			if !c.hasTail && strings.HasPrefix(name, "odradek.tail.") {
				r.node.Disk().RemoveAll(name)
			}
		}
		for range 2 {
			r.start()
			if online := r.read(); online != (c.complete || c.hasTail) {
				t.Errorf("%+v: the partition is online: %v", c, online)
			}
			r.stop()
		}
	}
}

// With a wrong topic ID and a wrong first batch, nothing identifies a directory. It may still have
// the only copy of the other records.
func TestADirectoryWithADeletedTopicsIDIsKept(t *testing.T) {
	r := newWrittenRig(t, rigOptions{})
	deleted := r.topicIDFile()
	r.create()
	r.produce()
	r.produce()
	r.node.Kill()
	d := r.node.Disk()
	restore := backUpDir(d, ordersDir)
	d.Put(ordersDir+"/partition.metadata", deleted)
	changeBatch(r.node, 0, makeForeign)
	r.start()
	r.expectOffline()
	kept := slices.ContainsFunc(d.Names(""), func(dir string) bool {
		segment, _ := d.Contents(dir + "/" + path.Base(firstSegment))
		return bytes.Contains(segment, r.acknowledged[1])
	})
	if !kept {
		t.Errorf("no directory has the intact record: %v", d.Names(""))
	}
	r.stop()
	restore()
	r.start()
	r.expectOnline()
}
