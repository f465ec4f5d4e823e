package log

import "odradek/core/log/internal/segment"

// Recovery limits its open files, because the logs may have far more segments than the process has
// descriptors. Replay closes files between journal entries. After replay, concurrent tasks check
// and sync the logs, and each task closes only the segment that it used last.

// concurrentLogsMax is how many logs are synced concurrently. Each waits for a few syncs, which the
// file system can combine.
const concurrentLogsMax = 128

// concurrentLogs returns concurrentLogsMax, or less if each log would have too few descriptors.
func (r *recovery) concurrentLogs() int {
	if r.files.Limit() == 0 {
		return concurrentLogsMax
	}
	return min(max(r.files.Limit()/16, 1), concurrentLogsMax)
}

// use opens a segment. If too many files are open, it first closes the segment of the previous
// call.
func (r *recovery) use(s *segment.Segment) error {
	if last := r.lastUsed; last != nil && last != s && r.files.OverLimit() {
		if err := last.Drain(r.task); err != nil {
			return err
		}
	}
	r.lastUsed = s
	return s.Open()
}
