package replica

import "odradek/core/kafka"

// Checkpoint is a high watermark and the leader epoch of the last record below it.
type Checkpoint struct {
	Offset kafka.Offset
	Epoch  kafka.LeaderEpoch
}

// Checkpoint returns the high watermark to store, or false if there is nothing to restore.
func (r *Replica) Checkpoint() (Checkpoint, bool) {
	c := Checkpoint{Offset: r.highWatermark, Epoch: r.Log.EpochAt(r.highWatermark - 1)}
	return c, c.Offset > r.Log.LogStartOffset() && c.Epoch != kafka.NoLeaderEpoch
}

// Restore raises the high watermark of a new Replica to a checkpoint of any age, if the log still
// matches it. Two logs with the same epoch at an offset are equal up to that offset, so records
// that have replaced the committed ones after a truncation never match.
func (r *Replica) Restore(c Checkpoint) {
	offset := min(c.Offset, r.Log.FlushedEndOffset())
	if offset > r.highWatermark && r.Log.EpochAt(offset-1) == c.Epoch {
		r.highWatermark = offset
	}
}
