package journal

// Every active log has entries in every file, so releasing a file would checkpoint them all in one
// burst. A journal with many logs instead keeps several full files, and checkpoints its logs in
// turn, in proportion to the bytes that it commits:
//
//	files         |   1   |   2   |   3   |   4   |   5   |   6   |
//	checkpoints             a b c   d e f   g h i   j k l   a b c      file 1 is now free
//
// The oldest file is then free by the time it is due for release. Each log is checkpointed half as
// often as with one full file. Replay rewrites no more than it would just before a burst.

// DefaultSpreadLogs is the default of Options.SpreadLogs. Fewer checkpoints take under a second.
const DefaultSpreadLogs = 256

// spreads reports whether the journal has enough logs to spread their checkpoints.
func (j *Journal) spreads() bool { return j.writers.length >= j.options.SpreadLogs }

// spreadFiles returns the least number of full files to keep.
func (j *Journal) spreadFiles() int {
	if !j.spreads() {
		return 1
	}
	return j.options.FilesMax / 2
}

// roundBytes returns the size of the commits during which every log is checkpointed once.
func (j *Journal) roundBytes() int64 { return int64(j.usedMax()) * j.options.FileBytes }

// bytesPerCheckpoint returns one log's share of roundBytes.
func (j *Journal) bytesPerCheckpoint() int64 {
	return max(j.roundBytes()/int64(max(j.writers.length, 1)), 1)
}

// accrueCheckpoints counts a committed frame towards the next checkpoints. A frame of States alone
// does not count, or an idle journal could keep itself busy.
func (j *Journal) accrueCheckpoints(f *frame) {
	const appends = 1<<Data | 1<<Header | 1<<UnsyncedHeader
	if f.kinds&appends == 0 || !j.spreads() || len(j.used) == 0 {
		return
	}
	j.spreadBytes = min(j.spreadBytes+int64(padded(f.used)), j.roundBytes())
	if j.isCheckpointDue() {
		j.janitor.Broadcast()
	}
}

// isCheckpointDue reports whether it is the turn of the log with the oldest entries.
func (j *Journal) isCheckpointDue() bool {
	first := j.writers.first
	return first != nil && first.generation < j.current.generation &&
		j.spreadBytes >= j.bytesPerCheckpoint()
}
