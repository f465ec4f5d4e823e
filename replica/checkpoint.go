package replica

import "odradek/core/kafka"

// Checkpoint is a high watermark and the leader epoch of the last record below it.
type Checkpoint struct {
	Offset kafka.Offset
	Epoch  kafka.LeaderEpoch
}

// Checkpoint returns the high watermark to store on disk. It returns false if the checkpoint would
// be of no use to Restore.
func (r *Replica) Checkpoint() (Checkpoint, bool) {
	c := Checkpoint{Offset: r.highWatermark, Epoch: r.Log.EpochAt(r.highWatermark - 1)}
	return c, c.Offset > r.Log.LogStartOffset() && c.Epoch != kafka.NoLeaderEpoch
}

// Restore raises the high watermark of a new Replica to the checkpoint's offset, if the record
// before that offset still has the checkpoint's epoch. This is safe even for an old checkpoint: two
// logs with the same epoch at an offset are equal up to that offset, and records that were
// truncated and replaced since the checkpoint have a different epoch.
func (r *Replica) Restore(c Checkpoint) {
	offset := min(c.Offset, r.Log.FlushedEndOffset())
	if offset > r.highWatermark && r.Log.EpochAt(offset-1) == c.Epoch {
		r.highWatermark = offset
	}
}
