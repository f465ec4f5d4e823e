package server_test

import (
	"testing"
	"time"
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
