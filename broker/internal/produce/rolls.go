package produce

import (
	"time"

	"odradek/core/kafka"
	"odradek/core/task"
)

// A journal file is reused only once its logs are synced. A producer that rolls segments faster
// than they are synced would therefore stall all writes of the shard, so it waits instead.
const (
	// unsyncedRollsMax is the number of unsynced segments from which a log's producers wait.
	unsyncedRollsMax = 32
	// A leg waits for at most rollWaitMax, in case the checkpoint cannot make progress. That also
	// bounds the delay of its other partitions.
	rollWaitMax = 100 * time.Millisecond
	// The pause between two checks doubles, so that many waiting connections cost little.
	rollPauseMin = time.Millisecond
	rollPauseMax = 16 * time.Millisecond
)

// rollsTooFast reports whether an append must wait for a checkpoint. One that is going to be
// rejected need not.
func (p *partition) rollsTooFast() bool {
	if p.Retired {
		return false
	}
	isAhead := p.Log.HasUnsyncedSegments(unsyncedRollsMax) || p.hasQueuedRolls()
	return isAhead && p.Leads() && p.Log.Failed() == nil && p.Dir.State() == 0
}

// hasQueuedRolls reports whether the batches that wait for journal space are likely to roll many
// segments. They cannot wait for a checkpoint there, because all partitions share that queue.
func (p *partition) hasQueuedRolls() bool {
	delayed := p.handler.delayedPartitions
	return len(delayed) > 0 && delayed[p.Partition].entries >= unsyncedRollsMax && p.Log.RollsOften()
}

// awaitRolls waits while rollsTooFast, until the deadline.
func (p *partition) awaitRolls(t *task.Task, deadline kafka.Instant) {
	pause := rollPauseMin
	for p.rollsTooFast() && t.Now() < deadline {
		if p.Log.HasUnsyncedSegments(unsyncedRollsMax) {
			p.Log.RequestCheckpoint() // recovered segments have requested none
		}
		t.Sleep(min(pause, deadline.Since(t.Now())))
		pause = min(2*pause, rollPauseMax)
	}
}

// pauseConnection stops reading the connection of a leg that waits for a checkpoint. Its later
// requests would queue behind the leg, and fill the request memory that all connections share.
func (leg *produceLeg) pauseConnection() {
	if leg.paused {
		return
	}
	leg.paused = true
	message := legAwaitsRolls{leg}
	origin := leg.produce.handler
	if leg.handler == origin {
		message.arrive()
		return
	}
	leg.handler.World.Shards.Send(origin.Index(), message)
}

// legAwaitsRolls asks the connection's shard for the pause. It arrives before the leg returns.
type legAwaitsRolls struct{ leg *produceLeg }

func (m legAwaitsRolls) arrive() {
	// After a timeout the connection may be idle, and nothing would resume it.
	if p := m.leg.produce; !p.responded {
		p.ticket.Session.PauseUntilIdle()
	}
}
