package sharepartition

import "time"

// Config holds the settings of a share group. A change applies to later transitions.
type Config struct {
	// LockDuration is how long an acquisition or a renewal lasts.
	LockDuration time.Duration
	// DeliveryLimit is the delivery count at which a record is no longer redelivered.
	DeliveryLimit int16
	// LocksMax limits the distance from the start offset to the end offset, as in Kafka. With a
	// backoff it limits only the acquired records, so that a delayed record does not stall the rest.
	LocksMax int64
	// RangesMax bounds memory and the stored state. It limits the number of unfinished records plus
	// the number of finished ranges between them. At the limit, only redeliveries are allowed.
	RangesMax int64
	// Renew allows locks to be renewed.
	Renew bool
	// DeadLetters moves records to Archiving, instead of Archived, when they are rejected or reach the
	// delivery limit.
	DeadLetters bool
	// Backoff is the delay after the first failed delivery, or 0 for none. Each further failure
	// multiplies it by BackoffMultiplier, up to BackoffMax. It also follows an expired lock or a lost
	// connection. Delays are not stored, so a new leader restarts them.
	Backoff, BackoffMax time.Duration
	BackoffMultiplier   int64
}

// delay returns the backoff after the given number of deliveries.
func (c *Config) delay(deliveries int16) time.Duration {
	delay, most := c.Backoff, max(c.Backoff, c.BackoffMax)
	factor := time.Duration(max(c.BackoffMultiplier, 1))
	for range deliveries - 1 {
		if delay > most/factor {
			return most
		}
		delay *= factor
	}
	return delay
}

// isolation returns the maximum number of records in a delivery that includes records of s, or 0
// for no limit. Once the delivery count of s reaches half of DeliveryLimit, each failure halves the
// maximum, and the last attempt delivers a single record. A record that crashes its consumer is
// thus separated from its neighbours before they too reach the delivery limit.
func (c *Config) isolation(s *span) int64 {
	threshold := max(2, (c.DeliveryLimit+1)/2)
	switch {
	case s.Deliveries < threshold:
		return 0
	case s.Deliveries >= c.DeliveryLimit-1:
		return 1
	}
	return max(1, s.unit.Len()>>(s.Deliveries-threshold+1))
}
