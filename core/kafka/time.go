package kafka

import (
	"math"
	"time"
)

// Instant is a reading of a node's monotonic clock, in nanoseconds since an arbitrary origin. It is
// used for timeouts and is never sent to other nodes.
type Instant int64

// Plus returns i+d, or Never on overflow.
func (i Instant) Plus(d time.Duration) Instant {
	if later := i + Instant(d); later >= i || d < 0 {
		return later
	}
	return Never
}

// Since returns the duration from earlier to i.
func (i Instant) Since(earlier Instant) time.Duration { return time.Duration(i - earlier) }

// Never is the largest Instant. As a deadline, it means no timeout.
const Never Instant = 1<<63 - 1

// Timestamp is wall-clock time in milliseconds since the Unix epoch. Use it only for records: the
// wall clock can jump in either direction.
type Timestamp int64

// NoTimestamp is Kafka's -1.
const NoTimestamp Timestamp = -1

// Milliseconds converts a setting in milliseconds to a Duration. Settings use Long.MAX_VALUE to
// mean never, so the result saturates at about 292 years instead of overflowing.
func Milliseconds(n int64) time.Duration {
	const limit = math.MaxInt64 / int64(time.Millisecond)
	if n > limit {
		return math.MaxInt64
	}
	return time.Duration(max(n, -limit)) * time.Millisecond
}
