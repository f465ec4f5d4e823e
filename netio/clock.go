package netio

import (
	"time"

	"odradek/core/kafka"
	"odradek/core/task"
)

// clock implements env.Clock. It reads the system's wall clock at most once per turn.
type clock struct {
	loop *task.Loop
	// start is the origin of the node's instants. It carries a monotonic clock reading.
	start time.Time
	wall  kafka.Timestamp
	// wallAt is the instant of the turn in which wall was read.
	wallAt kafka.Instant
}

// Now returns the instant of the current turn.
func (c *clock) Now() kafka.Instant { return c.loop.Now() }

// Wall returns the wall-clock time in milliseconds since the Unix epoch.
func (c *clock) Wall() kafka.Timestamp {
	if now := c.loop.Now(); now != c.wallAt {
		c.wall, c.wallAt = kafka.Timestamp(time.Now().UnixMilli()), now
	}
	return c.wall
}

// read returns the monotonic time. It never returns zero, which is wallAt's initial value, so the
// first call of Wall always reads the system's clock.
func (c *clock) read() kafka.Instant {
	return kafka.Instant(time.Since(c.start)) + 1
}
