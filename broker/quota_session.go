package broker

import (
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/core/quota"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// A request that exceeds a quota is served, and its connection is muted until the quota's debt is
// paid: no further request is read. The response says for how much longer (KIP-219).

// throttleMin is the least debt that mutes a connection: the unit of throttle_time_ms.
const throttleMin = time.Millisecond

// sessionQuota is the quota state of one connection. It is made when it is first needed.
type sessionQuota struct {
	session  *session
	bindings [quota.Kinds]quotaBinding
	// mutedUntil is until when each kind of quota mutes the connection; unmute fires at the latest.
	mutedUntil [quota.Kinds]kafka.Instant
	unmute     *task.Timer
	// refused: the connection is closed instead of unmuted.
	refused bool
	// fetchedBefore is set by the first Fetch under a quota.
	fetchedBefore bool
	// timing is set while the shard works on a request whose time counts, from timingSince on.
	timing      bool
	timingSince kafka.Instant
}

// quotaBinding caches the limit that a version of the rules gives a caller, nil for none.
type quotaBinding struct {
	caller  *kafka.Caller
	version int
	limit   *quota.Limit
	bucket  *quota.Bucket
}

func (s *session) quotaState() *sessionQuota {
	if s.quota == nil {
		s.quota = &sessionQuota{session: s}
		s.quota.unmute = s.shard.world.Loop.NewTimer(s.quota.updateMute)
	}
	return s.quota
}

// bucket returns the bucket that a caller's use of a kind is charged to, or nil.
func (s *session) bucket(kind quota.Kind, caller *kafka.Caller) *quota.Bucket {
	all := &s.shard.quotas
	if !all.rules.Has(kind) {
		return nil
	}
	b := &s.quotaState().bindings[kind]
	if b.caller != caller || b.version != all.version {
		*b = quotaBinding{caller: caller, version: all.version,
			limit: all.rules.Find(kind, caller.Principal.Name, caller.ClientID)}
	}
	// The rate differs after a report from a shard that has other rules for the moment.
	if b.limit != nil && (b.bucket == nil || b.bucket.Evicted || b.bucket.Rate != b.limit.Rate) {
		b.bucket = s.shard.bucketOf(b.limit)
	}
	return b.bucket
}

// charge counts an amount, and mutes the connection if that exceeds the quota.
func (s *session) charge(b *quota.Bucket, amount int64) {
	s.shard.chargeQuota(b, amount)
	debt := b.Debt(s.shard.world.Loop.Now())
	if b.Kind == quota.RequestTime {
		debt = min(debt, s.shard.quotas.window.Sample()) // as Kafka: heartbeats must get through
	}
	s.mute(b, debt)
}

// mute stops reading the connection for a while, because of a bucket.
func (s *session) mute(b *quota.Bucket, span time.Duration) {
	if span < throttleMin || s.closed {
		return
	}
	q, now := s.quotaState(), s.shard.world.Loop.Now()
	longer := now.Plus(span).Since(max(now, q.mutedUntil[b.Kind]))
	if longer <= 0 {
		return
	}
	b.Throttled += longer
	s.shard.quotas.throttled[b.Kind] += longer
	s.shard.quotas.throttles[b.Kind]++
	q.mutedUntil[b.Kind] = now.Plus(span)
	q.updateMute()
}

func (q *sessionQuota) updateMute() {
	s, until := q.session, slices.Max(q.mutedUntil[:])
	switch {
	case until > s.shard.world.Loop.Now():
		s.muted = true
		q.unmute.Set(until)
	case q.refused:
		s.conn.Close()
	default:
		s.muted = false
		q.unmute.Stop()
	}
	s.updatePause()
}

// reconsider shortens the mute after the rules have changed, where a quota was raised or removed.
func (q *sessionQuota) reconsider() {
	now := q.session.shard.world.Loop.Now()
	for i, old := range q.bindings {
		if old.limit == nil {
			continue
		}
		switch b := q.session.bucket(quota.Kind(i), old.caller); {
		case b == nil:
			q.mutedUntil[i] = now
		case b.Limit != *old.limit:
			q.mutedUntil[i] = min(q.mutedUntil[i], now.Plus(b.Debt(now)))
		}
	}
	q.updateMute()
}

// throttleMillis is throttle_time_ms for a response that is sent now. q may be nil.
func (q *sessionQuota) throttleMillis() int32 {
	if q == nil {
		return 0
	}
	return q.remainingMillis()
}

func (q *sessionQuota) remainingMillis() int32 {
	q.stopTiming()
	return quota.Millis(slices.Max(q.mutedUntil[:]).Since(q.session.shard.world.Loop.Now()))
}

// setThrottle puts the throttle time into a response. One that is there already is the controller's
// for mutations, and mutes the connection too.
func (s *session) setThrottle(response kmsg.Response) {
	if s.quota == nil && !s.shard.quotas.rules.Has(quota.Mutations) {
		return
	}
	r, ok := response.(interface {
		kmsg.ThrottleResponse
		kmsg.SetThrottleResponse
	})
	if !ok {
		return
	}
	millis, _ := r.Throttle()
	if millis > 0 {
		if b := s.bucket(quota.Mutations, s.caller); b != nil {
			s.mute(b, kafka.Milliseconds(int64(millis)))
		}
	}
	r.SetThrottle(max(millis, s.quota.throttleMillis()))
}
