package tiering

import (
	"math"
	"time"

	"odradek/core/kafka"
	"odradek/core/task"
)

// direction selects one of a node's two quotas.
type direction int

const (
	copying direction = iota
	fetching
)

// quotaPauseMax is the longest that a transfer takes to notice a new quota.
const quotaPauseMax = time.Second

// quota admits whole segments at an average rate. Shard 0 keeps it for the node, so that a single
// partition can use all of it.
type quota struct {
	perSecond int64
	// next is when the next segment may start.
	next kafka.Instant
}

// take admits a transfer, or returns how long it has to wait.
func (q *quota) take(perSecond int64, now kafka.Instant, bytes int64) time.Duration {
	if q.perSecond != perSecond {
		*q = quota{perSecond: perSecond}
	}
	if now < q.next {
		return q.next.Since(now)
	}
	q.next = now.Plus(time.Duration(bytes) * time.Second / time.Duration(perSecond))
	return 0
}

func (m *Manager) quotaOf(d direction) (_ *quota, perSecond int64) {
	if d == copying {
		return &m.copyQuota, m.Node.Remote.CopyBytesPerSecond
	}
	return &m.fetchQuota, m.Node.Remote.FetchBytesPerSecond
}

// awaitQuota waits until a transfer may start. It returns false once needed does.
func (m *Manager) awaitQuota(t *task.Task, d direction, bytes int64, needed func() bool) bool {
	for needed() {
		var wait time.Duration
		if _, perSecond := m.quotaOf(d); perSecond < math.MaxInt64 {
			m.shards.On(t, 0, "take remote quota", func(t *task.Task, first *Manager) {
				q, _ := first.quotaOf(d)
				wait = min(q.take(perSecond, t.Now(), bytes), quotaPauseMax)
			})
		}
		if wait == 0 {
			return true
		}
		m.metrics.throttled[d] += wait
		t.Sleep(wait)
	}
	return false
}
