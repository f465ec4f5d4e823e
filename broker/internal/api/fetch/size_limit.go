package fetch

// A fetch has one leg for each shard that owns some of its partitions. The legs run concurrently,
// so each gets the full max_bytes, and together they may exceed it:
//
//	max_bytes   |-----------------------------|
//	read        |  shard 0  |       shard 1           |     shard 0     |
//	sent        |  shard 0  | fewer batches   |
//
// When a partition does not fit, its shard rereads that partition and the rest of the leg, with the
// remaining bytes as the limit. This repeats for the next partition that does not fit.

// rereadsMax limits the rereads of a fetch. One per shard is nearly always enough. After the last,
// records that do not fit are left for the next fetch.
const rereadsMax = 16

// shrink finds the first entry that exceeds the size limits, and returns its leg, prepared for the
// reread. It returns nil once all records fit.
func (f *fetch) shrink() *fetchLeg {
	left := f.bytesMax
	hasRecords := false
	for i := range f.entries {
		e := &f.entries[i]
		if hasRecords && e.outcome.bytes() > min(left, int64(e.bytesMax)) {
			if f.rereads < rereadsMax {
				f.rereads++
				leg := &f.legs[e.shard]
				leg.rereadFrom = i
				leg.limits.bytesLeft = left
				return leg
			}
			e.outcome.drop()
		}
		left -= e.outcome.bytes()
		hasRecords = hasRecords || e.outcome.bytes() > 0
	}
	return nil
}

// unread drops the records of an entry that is about to be reread, and refunds them to the
// follower's throttles and to the cache of remote records.
func (leg *fetchLeg) unread(e *fetchEntry) {
	h := leg.handler
	dropped := e.outcome.bytes()
	e.outcome.drop()
	if p := leg.partitionOf(e); p != nil && dropped > 0 {
		h.replication.RecordSent(p.Hosted, leg.limits.follower, -dropped)
		if e.offset < p.Log.LocalStartOffset() {
			h.tiering.Unread(p.Hosted, e.offset, dropped)
		}
	}
}
