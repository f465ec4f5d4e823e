package measure

import "time"

const (
	// FirstRoundRecords is the number of records in the first round, and the minimum for any round.
	FirstRoundRecords = 2000
	// warmUpRounds is the minimum number of warm-up rounds. With several, the JIT compiler also sees
	// the transitions between idle and busy.
	warmUpRounds = 5
	// roundTimeMax limits the duration of a round. While one process is measured, the other is paused,
	// and its Kafka clients would time out after a longer pause.
	roundTimeMax = 10 * time.Second
)

// WarmUp runs at least one round, and continues until the rounds have taken WarmUpTime. It returns
// the number of records for a round that takes about MeasureTime.
func (b *Bench) WarmUp(round func(records int64) (Usage, error)) (int64, error) {
	records, left := int64(FirstRoundRecords), b.WarmUpTime
	for {
		u, err := round(records)
		if err != nil {
			return 0, err
		}
		recordsIn := func(d time.Duration) int64 {
			return max(int64(float64(records)*d.Seconds()/u.Seconds), FirstRoundRecords)
		}
		if left -= time.Duration(u.Seconds * float64(time.Second)); left <= 0 {
			return recordsIn(b.MeasureTime), nil
		}
		records = recordsIn(min(left+time.Second/2, b.WarmUpTime/warmUpRounds, roundTimeMax))
	}
}
