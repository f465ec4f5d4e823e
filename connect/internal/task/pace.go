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

// commitGap returns the minimum time before the next commit, given the record count and duration of
// the last one. At low rates the gap is a few milliseconds; above 1,000 records per second, it
// grows to its limit.
func commitGap(records int64, took time.Duration) time.Duration {
	limit := min(max(commitGapBusy, commitCostFactor*took), commitGapMax)
	return min(commitGapMin+time.Duration(records)*commitGapPerRecord, limit)
}
