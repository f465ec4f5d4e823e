package journal

import "time"

// Stats are a journal's counters since it was opened.
type Stats struct {
	// Commits counts the durable writes. Bytes and Writing are their total size and duration.
	Commits, Bytes int64
	Writing        time.Duration
	// Syncs counts the segment syncs and log checkpoints that commits and appends may wait for.
	Syncs int64
	// StagedBytes is the number of bytes that are not yet committed.
	StagedBytes int64
}

// Stats returns the counters.
func (j *Journal) Stats() Stats {
	stats := j.stats
	stats.StagedBytes = j.stagedBytes
	return stats
}

func (s *Stats) count(bytes int, took time.Duration) {
	s.Commits, s.Bytes, s.Writing = s.Commits+1, s.Bytes+int64(bytes), s.Writing+took
}
