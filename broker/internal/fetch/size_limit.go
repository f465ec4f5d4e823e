package fetch

// A fetch of several shards gives each of them all of max_bytes, since nobody knows what
// the others will find. So together they may have found too much:
//
//	max_bytes   |-----------------------------|
//	found       |  shard 0  |       shard 1           |     shard 0     |
//	sent        |  shard 0  | fewer batches   |
//
// The shard of the first partition that does not fit reads that one again, and those of its
// own that follow, with what is left as their limit; then the next one that does not fit.

// rereadsMax bounds how often a fetch has partitions read again. Once for each shard is nearly
// always enough, and trim is content with any result.
const rereadsMax = 16

// shrink has the partitions that do not fit read again. It reports false if the answer can be
// sent at once, after trim.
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
			if leg.reread(f.handler) {
				f.pendingLegs = 1
				f.handler.World.Loop.Spawn("cold fetch", leg.readCold)
				return true
			}
		}
		left -= e.outcome.bytes()
		hasRecords = hasRecords || e.outcome.bytes() > 0
	}
	return false
}

// reread reads the leg's partitions again from the one on for which there was too little
// room, on the shard that owns them. It reports whether warm has to go on, as something is not
// in memory.
func (leg *fetchLeg) reread(s *Handler) (cold bool) {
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
			e.outcome = failedFetch(s.partitions.AbsentCode(e.id))
			continue
		}
		hosted.SentTo(left.follower, -dropped)
		hosted.read(e, left, false)
		cold = cold || e.outcome.cold
		left.bytesLeft -= e.outcome.bytes()
	}
	if !cold {
		leg.rereadFrom = 0
	}
	leg.pin()
	return cold
}
