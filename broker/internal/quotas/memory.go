package quotas

import (
	"time"

	"odradek/core/base/budget"
)

const (
	// A bucket is evicted when it has been unused for one or two times expiryInterval.
	expiryInterval = 10 * time.Minute
	// reserveFactor is the free budget that the buckets leave, relative to their own size. Evicting a
	// bucket harms no client, so other state takes precedence.
	reserveFactor = 7
)

func (m *Manager) mayGrow(bytes int64) bool {
	return m.memory.Fits(budget.Claim{Bytes: reserveFactor * bytes})
}

// countBuckets updates the budget after the table has changed.
func (m *Manager) countBuckets() {
	if m.memory.Bytes() == 0 && m.buckets.Bytes() > 0 {
		m.expiry.Set(m.World.Loop.Now().Plus(expiryInterval))
	}
	m.memory.Set(m.buckets.Bytes())
}

func (m *Manager) expireBuckets() {
	now := m.World.Loop.Now()
	m.buckets.Expire(now, expiryInterval)
	m.memory.Set(m.buckets.Bytes())
	if m.buckets.Bytes() > 0 {
		m.expiry.Set(now.Plus(expiryInterval))
	}
}
