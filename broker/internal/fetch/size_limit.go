package fetch

import "odradek/core/task"

// A fetch has one leg for each shard that owns some of its partitions. The legs run concurrently,
// so each gets the full max_bytes, and together they may exceed it:
//
//	max_bytes   |-----------------------------|
//	read        |  shard 0  |       shard 1           |     shard 0     |
//	sent        |  shard 0  | fewer batches   |
//
// When a partition does not fit, its shard rereads that partition and the rest of the leg, with the
// remaining bytes as the limit. This repeats for the next partition that does not fit.

// rereadsMax limits the rereads of a fetch. One per shard is nearly always enough. If the response
// is still too large after the last reread, trim shortens it.
const rereadsMax = 16

// shrink rereads the partitions that do not fit. It returns true if the response must wait for a
// leg.
func (f *fetch) shrink() (pending bool) {
	left, hasRecords := f.bytesMax, false
	for i := range f.entries {
		e := &f.entries[i]
		if hasRecords && e.outcome.bytes() > min(left, int64(e.bytesMax)) && f.rereads < rereadsMax {
			f.rereads++
			leg := &f.legs[e.shard]
			leg.rereadFrom, leg.limits.bytesLeft = i, left
			if e.shard != f.handler.Index() {
				f.pendingLegs = 1
				f.handler.World.Shards.Send(e.shard, leg)
				return true
			}
			if leg.isWide(f.handler) {
				f.pendingLegs = 1
				leg.begin(f.handler)
				return true
			}
			if leg.reread(nil, f.handler) {
				f.pendingLegs = 1
				f.handler.World.Loop.SpawnIn(f.class, "cold fetch", leg.readCold)
				return true
			}
		}
		left -= e.outcome.bytes()
		hasRecords = hasRecords || e.outcome.bytes() > 0
	}
	return false
}

// reread reads the leg's entries again, starting at rereadFrom, on the shard that owns them. It
// reports whether readCold must follow.
func (leg *fetchLeg) reread(t *task.Task, h *Handler) (cold bool) {
	left := leg.limits
	for _, i := range leg.entries {
		if i < leg.rereadFrom {
			continue
		}
		e := &leg.fetch.entries[i]
		dropped := e.outcome.bytes()
		e.outcome.drop()
		hosted := leg.partitionOf(e)
		if hosted == nil {
			e.outcome = failedFetch(h.partitions.AbsentCode(e.id))
			continue
		}
		h.replication.RecordSent(hosted.Hosted, left.follower, -dropped)
		if dropped > 0 && e.offset < hosted.Log.LocalStartOffset() {
			h.tiering.Unread(hosted.Hosted, e.offset, dropped)
		}
		e.outcome.cold = hosted.read(e, left, false)
		cold = cold || e.outcome.cold != notCold
		left.bytesLeft -= e.outcome.bytes()
		e.paceRead(t)
	}
	if !cold {
		leg.rereadFrom = 0
	}
	leg.pin()
	return cold
}
