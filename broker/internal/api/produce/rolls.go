package produce

import (
	"time"

	"odradek/core/task"
	"odradek/replica/partitions"
)

// A journal file is reused only once its logs are synced. A producer that rolls segments faster
// than they are synced would therefore stall all writes of the shard, so it waits instead.
const (
	// unsyncedRollsMax is the number of unsynced segments from which a log's producers wait.
	unsyncedRollsMax = 32
	// A leg waits for at most rollWaitMax, in case the checkpoint cannot make progress. That also
	// bounds the delay of its other partitions.
	rollWaitMax = 100 * time.Millisecond
	// The time between two checks is in this range.
	rollPauseMin = time.Millisecond
	rollPauseMax = 16 * time.Millisecond
)

// rollsTooFast reports whether an append must wait for a checkpoint.
func (leg *produceLeg) rollsTooFast(hosted *partitions.Hosted) bool {
	return hosted.Log.HasUnsyncedSegments(unsyncedRollsMax) && hosted.Dir.State() == 0 &&
		leg.rollWait < rollWaitMax
}

// awaitCheckpoint requests a checkpoint, and sleeps until it is time to check again. The sleeps
// grow, so that many waiting connections cost little.
func (leg *produceLeg) awaitCheckpoint(t *task.Task, hosted *partitions.Hosted) {
	hosted.Log.RequestCheckpoint() // recovered segments have requested none
	began := t.Now()
	t.Sleep(min(leg.rollWait+rollPauseMin, rollPauseMax, rollWaitMax-leg.rollWait))
	leg.rollWait += t.Now().Since(began)
}

// pauseConnection stops reading the connection of a leg that waits for a checkpoint. Its later
// requests would queue behind the leg, and fill the request memory that all connections share.
func (leg *produceLeg) pauseConnection() {
	if !leg.paused {
		leg.paused = true
		leg.report(legAwaitsCheckpoint{leg})
	}
}

type legAwaitsCheckpoint struct{ leg *produceLeg }

func (m legAwaitsCheckpoint) arrive() {
	// After a timeout the connection may be idle, and nothing would resume it.
	if p := m.leg.produce; !p.responded {
		p.ticket.Session.PauseUntilIdle()
	}
}
