package measure

import "time"

const (
	// FirstRoundRecords is also the size of the smallest round.
	FirstRoundRecords = 2000
	// warmUpRounds is the least number of warm-up rounds. Several let the JIT
	// compiler see the transitions between idle and busy, too.
	warmUpRounds = 5
	// RoundTimeMax keeps the pause of a process below its clients' timeouts.
	RoundTimeMax = 10 * time.Second
)

// WarmUp runs rounds until they have taken warmUpTime, and at least one. It returns the number of
// records for a round that takes about measureTime.
func WarmUp(
	warmUpTime, measureTime time.Duration, round func(records int64) (Usage, error),
) (int64, error) {
	records, left := int64(FirstRoundRecords), warmUpTime
	for {
		u, err := round(records)
		if err != nil {
			return 0, err
		}
		recordsIn := func(d time.Duration) int64 {
			return max(int64(float64(records)*d.Seconds()/u.Seconds), FirstRoundRecords)
		}
		if left -= time.Duration(u.Seconds * float64(time.Second)); left <= 0 {
			return recordsIn(measureTime), nil
		}
		records = recordsIn(min(left+time.Second/2, warmUpTime/warmUpRounds, RoundTimeMax))
	}
}
