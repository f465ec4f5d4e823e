package broker

import (
	"slices"
	"time"

	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/quota"
	"odradek/core/task"
)

// quotaReportInterval is how long a shard keeps small amounts of use from the other shards.
const quotaReportInterval = 250 * time.Millisecond

// quotas is a shard's part in enforcing client quotas. While none is configured it has no timer
// and sends no message.
type quotas struct {
	// rules are made from records. version rises when they change.
	rules   quota.Rules
	records []*record.ClientQuotaRecord
	version int
	// accepts are the limits of max.connection.creation.rate, by listener.
	accepts map[string][]*quota.Limit
	window  quota.Window
	buckets *quota.Buckets
	// report is set to fire while reportDue.
	report    *task.Timer
	reportDue bool
	// throttles counts how often connections were muted, and throttled sums up for how long.
	throttles [quota.Kinds]int64
	throttled [quota.Kinds]time.Duration
}

// quotaReport tells a shard what the clients of another have used. All receivers only read it.
type quotaReport []quota.Usage

// initQuotas reads the settings that do not change.
func (s *Shard) initQuotas() {
	layers := config.StaticLayers(s.static)
	window := func(samples, seconds string) (w quota.Window) {
		w.Samples, _ = layers.Integer(samples)
		w.Seconds, _ = layers.Integer(seconds)
		return w
	}
	q := &s.quotas
	q.window = window(config.QuotaWindowNum, config.QuotaWindowSeconds)
	q.buckets = quota.NewBuckets(q.window,
		window(config.ControllerQuotaWindowNum, config.ControllerQuotaWindowSeconds))
	q.report = s.world.Loop.NewTimer(func() {
		q.reportDue = false
		s.reportUsage(q.buckets.Report())
	})
}

// applyQuotas takes in the quotas of the image that follows the shard's, and applies them to the
// connections that are muted.
func (s *Shard) applyQuotas(t *task.Task, next *image.Image) {
	if next.SharesAccess(s.image) {
		return
	}
	records := slices.Collect(next.Quotas())
	if slices.Equal(records, s.quotas.records) {
		return
	}
	var rules quota.Rules
	index := func() { rules = quota.NewRules(slices.Values(records)) }
	if len(records) < besideFrom {
		index()
	} else {
		s.world.Beside(t, index)
	}
	s.quotas.rules, s.quotas.records = rules, records
	s.quotas.version++
	for c := s.sessions.first; c != nil; c = c.following {
		if c.muted {
			c.quota.reconsider()
		}
	}
}

// chargeQuota counts an amount in a bucket, and has the other shards count it in their copies.
func (s *Shard) chargeQuota(b *quota.Bucket, amount int64) {
	q, now := &s.quotas, s.world.Loop.Now()
	cost := b.Charge(amount, now)
	if s.world.Shards.Count() == 1 {
		return
	}
	s.reportUsage(q.buckets.Note(b, cost))
	if !q.reportDue {
		q.reportDue = true
		q.report.Set(now.Plus(quotaReportInterval))
	}
}

func (s *Shard) reportUsage(report quotaReport) {
	if len(report) == 0 {
		return
	}
	for shard := range s.world.Shards.Count() {
		if shard != s.index() {
			s.world.Shards.Send(shard, report)
		}
	}
}

// bucketOf is this shard's copy of a limit's bucket.
func (s *Shard) bucketOf(limit *quota.Limit) *quota.Bucket {
	return s.quotas.buckets.Get(limit, s.world.Loop.Now())
}
