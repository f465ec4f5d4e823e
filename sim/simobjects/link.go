package simobjects

import (
	"slices"
	"time"

	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/task"
)

// turnsPerSecond is how often a slow link passes from one transfer to the next.
const turnsPerSecond = 50

// link is the bandwidth that all clients of a bucket share.
type link struct {
	// rates holds the limits in effect, in bytes per second.
	rates []int
	// busyUntil is the Client.Now at which the last turn ends.
	busyUntil kafka.Instant
}

// SlowLink makes the uploads and downloads of all clients share a bandwidth, until end is called.
func (b *Bucket) SlowLink(bytesPerSecond int) (end func()) {
	assert.That(bytesPerSecond > 0, "a slow link transfers data")
	b.link.rates = append(b.link.rates, bytesPerSecond)
	ended := false
	return func() {
		if i := slices.Index(b.link.rates, bytesPerSecond); !ended && i >= 0 {
			b.link.rates = slices.Delete(b.link.rates, i, i+1)
		}
		ended = true
	}
}

// HealLink ends the limits of SlowLink.
func (b *Bucket) HealLink() { b.link.rates = nil }

// reserve takes the next turn for at most limit bytes. It returns their number, and the time until
// they have arrived.
func (l *link) reserve(now kafka.Instant, limit int) (int, time.Duration) {
	if len(l.rates) == 0 {
		return limit, 0
	}
	rate := slices.Min(l.rates)
	bytes := min(limit, max(rate/turnsPerSecond, 1))
	l.busyUntil = max(l.busyUntil, now).Plus(time.Duration(bytes) * time.Second / time.Duration(rate))
	return bytes, l.busyUntil.Since(now)
}

// timeout holds the Deadline and IdleTimeout of a request.
type timeout struct {
	deadline kafka.Instant
	idle     time.Duration
}

// extend records progress.
func (o *timeout) extend(now kafka.Instant) { o.deadline = max(o.deadline, now.Plus(o.idle)) }

// transfer moves a request's bytes, with a stall halfway. It returns false after a timeout.
func (c *Client) transfer(t *task.Task, q Request, stall time.Duration, limit *timeout) bool {
	half := q.Bytes / 2
	return c.move(t, q.Verb, half, limit) &&
		c.pause(t, stall, limit) &&
		c.move(t, q.Verb, q.Bytes-half, limit)
}

func (c *Client) move(t *task.Task, v Verb, remaining int, limit *timeout) bool {
	for remaining > 0 {
		bytes, d := c.Bucket.link.reserve(c.Now(), remaining)
		c.Bucket.Bytes[v] += int64(bytes)
		if !c.pause(t, d, limit) {
			return false
		}
		limit.extend(t.Now())
		remaining -= bytes
	}
	return true
}

// pause waits without progress, and returns false after a timeout.
func (c *Client) pause(t *task.Task, d time.Duration, limit *timeout) bool {
	if d == 0 {
		return true
	}
	due := t.Now().Plus(d)
	end := min(due, limit.deadline)
	c.Bucket.DisturbedUntil = max(c.Bucket.DisturbedUntil, c.Now().Plus(end.Since(t.Now())))
	t.SleepUntil(end)
	return due <= limit.deadline
}
