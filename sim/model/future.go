package model

import "odradek/core/kafka"

// Unlike Kafka, Odradek ages state with a timestamp in the future from a reading of its own clock.

// futureMs is how far a timestamp must be ahead of the broker's clock for that.
const futureMs = 60_000

// observeTrough records a lower bound of a reading of the broker's clock.
func (k *Kafka) observeTrough(wall kafka.Timestamp) {
	if k.Trough == 0 || wall < k.Trough {
		k.Trough = wall
	}
}

// arrival describes the broker's clock at the append of a batch.
type arrival struct {
	// wall is a lower bound of the reading, and jumps the length of Kafka.Jumps.
	wall  kafka.Timestamp
	jumps int
}

// lowestSince returns the lowest reading of the broker's clock since an append.
func (k *Kafka) lowestSince(a arrival) int64 {
	lowest := a.wall
	for _, least := range k.Jumps[a.jumps:] {
		lowest = min(lowest, least)
	}
	return int64(lowest)
}

// mayAgeByArrival reports whether a batch may have been in the future, and so any batch that shares
// its segment ages from the roll.
func (k *Kafka) mayAgeByArrival(l *Log) bool {
	for _, b := range l.Batches {
		if b.MaxTimestamp > int64(k.Trough)+futureMs {
			return true
		}
	}
	return false
}

// earliestUse returns the earliest time from which a producer's expiration may count after a batch.
func (k *Kafka) earliestUse(b *Batch) int64 {
	if b.MaxTimestamp-int64(k.Trough) > max(futureMs, k.Setting("producer.id.expiration.ms")) {
		return int64(k.Trough)
	}
	return b.MaxTimestamp
}

// lastUse returns the last timestamp expected of a producer, which is the observed one if the
// broker may have replaced that of the batch.
func (k *Kafka) lastUse(b *Batch, seen int64) int64 {
	if seen >= k.earliestUse(b) && seen <= min(int64(k.Peak), b.MaxTimestamp) {
		return seen
	}
	return b.MaxTimestamp
}
