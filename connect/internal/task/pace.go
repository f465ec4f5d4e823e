package task

import "time"

const (
	commitGapMin       = 5 * time.Millisecond
	commitGapPerRecord = time.Millisecond
	commitGapBusy      = 100 * time.Millisecond
	commitGapMax       = time.Second
	// commitCostFactor keeps a busy task from spending more than a fifth of its time in commits.
	commitCostFactor = 4
)

// commitGap returns the minimum time from one commit to the next, given the size and duration of
// the first. Sparse records commit at once; above 1,000 per second, the gap grows to its limit.
func commitGap(records int64, took time.Duration) time.Duration {
	limit := min(max(commitGapBusy, commitCostFactor*took), commitGapMax)
	return min(commitGapMin+time.Duration(records)*commitGapPerRecord, limit)
}
