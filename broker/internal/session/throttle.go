package session

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/quota"
	"odradek/core/task"
)

// A request that exceeds a quota is served, and its connection is then muted (not read) until the
// quota has made up for the excess, which is called the debt. The response carries the remaining
// throttle time (KIP-219).

// ThrottleMin is the smallest debt that mutes a connection. It equals the unit of throttle_time_ms.
const ThrottleMin = time.Millisecond

// sessionQuota is the quota state of one connection. It is created on first use.
type sessionQuota struct {
	session  *Session
	bindings [quota.Kinds]quotaBinding
	// mutedUntil is the end of the mute for each kind of quota. unmute fires at the latest of these
	// times.
	mutedUntil [quota.Kinds]kafka.Instant
	unmute     *task.Timer
	// backoffUntil is the end of a mute that no quota has caused.
	backoffUntil kafka.Instant
	// rejected is set if the connection is to be closed when the mute ends.
	rejected bool
	// fetchedBefore is set by the first Fetch under a quota.
	fetchedBefore bool
	// timing is set while the shard works on a timed request, which started at timingSince.
	timing      bool
	timingSince kafka.Instant
}

// quotaBinding caches a caller's limit for one version of the rules. limit is nil if there is none.
type quotaBinding struct {
	caller  *kafka.Caller
	version int
	limit   *quota.Limit
	bucket  *quota.Bucket
}

func (s *Session) quotaState() *sessionQuota {
	if s.quota == nil {
		s.quota = &sessionQuota{session: s}
		s.quota.unmute = s.server.World.Loop.NewTimer(s.quota.updateMute)
	}
	return s.quota
}

// Bucket returns the caller's bucket for a kind of quota, or nil if the caller has no such quota.
func (s *Session) Bucket(kind quota.Kind, caller *kafka.Caller) *quota.Bucket {
	all := s.server.quotas
	if !all.Rules.Has(kind) {
		return nil
	}
	b := &s.quotaState().bindings[kind]
	if b.caller != caller || b.version != all.Version {
		*b = quotaBinding{caller: caller, version: all.Version,
			limit: all.Rules.Find(kind, caller.Principal.Name, caller.ClientID)}
	}
	if all.World.Verifies {
		s.auditLimit(b.limit, kind, caller)
	}
	// Look the bucket up again if its rate is not the limit's. That can happen after a usage report
	// from a shard that temporarily has different quota rules.
	if b.limit != nil && (b.bucket == nil || b.bucket.Evicted || b.bucket.Rate != b.limit.Rate) {
		b.bucket = s.server.quotas.BucketOf(b.limit)
	}
	return b.bucket
}

// Charge counts an amount, and mutes the connection if that exceeds the quota.
func (s *Session) Charge(b *quota.Bucket, amount int64) {
	s.server.quotas.Charge(b, amount)
	debt := b.Debt(s.server.World.Loop.Now())
	if b.Kind == quota.RequestTime {
		// cap the delay, as Kafka does, so heartbeats get through
		debt = min(debt, s.server.quotas.Window.Sample())
	}
	s.mute(b, debt)
}

// mute stops reading the connection for span, and attributes the delay to b.
func (s *Session) mute(b *quota.Bucket, span time.Duration) {
	if span < ThrottleMin || s.Closed {
		return
	}
	q, now := s.quotaState(), s.server.World.Loop.Now()
	longer := now.Plus(span).Since(max(now, q.mutedUntil[b.Kind]))
	if longer <= 0 {
		return
	}
	s.server.quotas.CountThrottle(b, longer)
	q.mutedUntil[b.Kind] = now.Plus(span)
	q.updateMute()
}

// BackOff mutes an open connection until a time, without reporting a throttle time.
func (s *Session) BackOff(until kafka.Instant) {
	q := s.quotaState()
	q.backoffUntil = until
	q.updateMute()
}

func (q *sessionQuota) updateMute() {
	s, until := q.session, max(slices.Max(q.mutedUntil[:]), q.backoffUntil)
	switch {
	case until > s.server.World.Loop.Now():
		s.muted = true
		q.unmute.Set(until)
	case q.rejected:
		s.Conn.Close()
	default:
		s.muted = false
		q.unmute.Stop()
	}
	s.updatePause()
}

// reevaluate shortens the mute if a quota was raised or removed.
func (q *sessionQuota) reevaluate() {
	now := q.session.server.World.Loop.Now()
	for i, old := range q.bindings {
		if old.limit == nil {
			continue
		}
		switch b := q.session.Bucket(quota.Kind(i), old.caller); {
		case b == nil:
			q.mutedUntil[i] = now
		case b.Limit != *old.limit:
			q.mutedUntil[i] = min(q.mutedUntil[i], now.Plus(b.Debt(now)))
		}
	}
	q.updateMute()
}

// throttleMillis returns throttle_time_ms for a response sent now. q may be nil.
func (q *sessionQuota) throttleMillis() int32 {
	if q == nil {
		return 0
	}
	return q.remainingMillis()
}

func (q *sessionQuota) remainingMillis() int32 {
	q.stopTiming()
	return quota.Millis(slices.Max(q.mutedUntil[:]).Since(q.session.server.World.Loop.Now()))
}

// setThrottle sets a response's throttle time. If the response already has one, the controller's
// mutation quota set it, and the connection is muted for that time too.
func (s *Session) setThrottle(response kmsg.Response) {
	if s.quota == nil && !s.server.quotas.Rules.Has(quota.Mutations) {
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
		if b := s.Bucket(quota.Mutations, s.Caller); b != nil {
			s.mute(b, kafka.Milliseconds(int64(millis)))
		}
	}
	r.SetThrottle(max(millis, s.quota.throttleMillis()))
}

// ReviewThrottles applies changed quotas to the connections that are muted.
func (s *Server) ReviewThrottles() {
	for c := s.sessions.first; c != nil; c = c.following {
		if c.muted {
			c.quota.reevaluate()
		}
	}
}

// ThrottleMillis returns the throttle time for the next response.
func (s *Session) ThrottleMillis() int32 { return s.quota.throttleMillis() }

// NoteFetch records a Fetch under a quota and reports whether the connection sent one before.
func (s *Session) NoteFetch() (before bool) {
	before, s.quota.fetchedBefore = s.quota.fetchedBefore, true
	return before
}

// chargeProduce charges a Produce request to the quota when it arrives. Charging at the response
// would be too late: a pipelining client could have sent many more requests by then.
func (s *Session) chargeProduce(r *RawRequest) {
	if b := s.Bucket(quota.Produce, r.Caller); b != nil {
		s.Charge(b, int64(len(r.Frame.Payload)))
	}
}
