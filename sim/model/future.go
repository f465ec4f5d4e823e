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

// mayAgeByArrival reports whether a batch in the future may have made its segment older than a
// cutoff.
func (k *Kafka) mayAgeByArrival(l *Log, before int64) bool {
	if int64(k.Trough) >= before {
		return false
	}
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
