package measure

import "time"

const (
	// FirstRoundRecords is also the size of the smallest round.
	FirstRoundRecords = 2000
	// warmUpRounds is the least number of warm-up rounds. Several let the JIT
	// compiler see the transitions between idle and busy, too.
	warmUpRounds = 5
	// roundTimeMax keeps the pause of a process below its clients' timeouts.
	roundTimeMax = 10 * time.Second
)

// WarmUp runs rounds until they have taken WarmUpTime, and at least one. It returns the number of
// records for a round that takes about MeasureTime.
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
