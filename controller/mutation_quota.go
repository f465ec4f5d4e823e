package controller

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/quota"
)

// MutationQuota applies a caller's controller_mutation_rate to one request (KIP-599). Nil allows
// everything.
type MutationQuota struct {
	bucket *quota.Bucket
	now    kafka.Instant
	// strict is set if the request version supports THROTTLING_QUOTA_EXCEEDED. Older requests are
	// executed and throttled afterwards.
	strict bool
	// Throttle is the throttle time for the response.
	Throttle time.Duration
	// Charged is the number of partitions that the request has been charged for.
	Charged int64
}

// NewMutationQuota returns a quota that charges b for the partitions that a request creates or
// deletes.
func NewMutationQuota(b *quota.Bucket, now kafka.Instant, request kmsg.Request) *MutationQuota {
	m := &MutationQuota{bucket: b, now: now}
	switch q := request.(type) {
	case *kmsg.CreateTopicsRequest:
		m.strict = q.Version >= 6
	case *kmsg.DeleteTopicsRequest:
		m.strict = q.Version >= 5
	case *kmsg.CreatePartitionsRequest:
		m.strict = q.Version >= 3
	}
	return m
}

// charge charges the quota for one topic's partitions. If strict is set and the quota is already
// exceeded, it returns THROTTLING_QUOTA_EXCEEDED instead.
func (m *MutationQuota) charge(partitions int) *fault {
	if m == nil {
		return nil
	}
	if debt := m.bucket.Debt(m.now); m.strict && debt > 0 {
		m.Throttle = debt
		return &fault{code: kafka.ErrThrottlingQuotaExceeded}
	}
	m.bucket.Charge(int64(partitions), m.now)
	m.Charged += int64(partitions)
	if !m.strict {
		m.Throttle = m.bucket.Debt(m.now)
	}
	return nil
}
