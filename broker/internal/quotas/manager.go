package quotas

import (
	"math"
	"slices"
	"time"

	"odradek/broker/internal/shard"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/quota"
	"odradek/core/task"
)

// Manager holds the quota rules and token buckets of a shard. Other packages only read its exported
// fields.
type Manager struct {
	*shard.Context

	// Rules is built from records. Version increases when they change.
	Rules   quota.Rules
	records []*record.ClientQuotaRecord
	Version int
	// Accepts are the limits of max.connection.creation.rate, by listener.
	Accepts map[string][]*quota.Limit
	Window  quota.Window
	buckets *quota.Buckets
	// report is set to fire while reportDue.
	report    *task.Timer
	reportDue bool
	// throttles counts mutes, and throttled is their total duration.
	throttles [quota.Kinds]int64
	throttled [quota.Kinds]time.Duration
}

// New returns the Manager of a shard.
func New(ctx *shard.Context) *Manager {
	s := &Manager{Context: ctx}
	layers := config.StaticLayers(s.Static)
	window := func(samples, seconds string) (w quota.Window) {
		w.Samples, _ = layers.Integer(samples)
		w.Seconds, _ = layers.Integer(seconds)
		return w
	}
	s.Window = window(config.QuotaWindowNum, config.QuotaWindowSeconds)
	s.buckets = quota.NewBuckets(s.Window,
		window(config.ControllerQuotaWindowNum, config.ControllerQuotaWindowSeconds))
	s.report = s.World.Loop.NewTimer(func() {
		s.reportDue = false
		s.reportUsage(s.buckets.Report())
	})
	return s
}

// Receive handles a message from another shard and reports whether it was for this package.
func (s *Manager) Receive(message any) bool {
	switch m := message.(type) {
	case quotaReport:
		s.buckets.Merge(m, s.World.Loop.Now())
	default:
		return false
	}
	return true
}

// Timed runs the part of a request that another shard sent here, and charges its duration to limit
// unless that is nil.
func (s *Manager) Timed(limit *quota.Limit, work func()) {
	if limit == nil {
		work()
		return
	}
	began := s.World.Precise()
	work()
	s.Charge(s.BucketOf(limit), int64(s.World.Precise().Since(began)))
}

// quotaReportInterval is how long a shard accumulates small usage before reporting it to the
// others.
const quotaReportInterval = 250 * time.Millisecond

// quotaReport carries one shard's usage to the others. Receivers must not modify it.
type quotaReport []quota.Usage

// Apply loads the quotas of the shard's next image and reports whether they changed.
func (s *Manager) Apply(t *task.Task, next *image.Image) (changed bool) {
	if next.SharesAccess(s.Image) {
		return false
	}
	records := slices.Collect(next.Quotas())
	if slices.Equal(records, s.records) {
		return false
	}
	var rules quota.Rules
	index := func() { rules = quota.NewRules(slices.Values(records)) }
	if len(records) < shard.WorkerRecordsMin {
		index()
	} else {
		s.World.Beside(t, index)
	}
	s.Rules, s.records = rules, records
	s.Version++
	return true
}

// Charge adds usage to a bucket and reports it to the other shards.
func (s *Manager) Charge(b *quota.Bucket, amount int64) {
	now := s.World.Loop.Now()
	cost := b.Charge(amount, now)
	if s.World.Shards.Count() == 1 {
		return
	}
	s.reportUsage(s.buckets.Note(b, cost))
	if !s.reportDue {
		s.reportDue = true
		s.report.Set(now.Plus(quotaReportInterval))
	}
}

func (s *Manager) reportUsage(report quotaReport) {
	if len(report) == 0 {
		return
	}
	for shard := range s.World.Shards.Count() {
		if shard != s.Index() {
			s.World.Shards.Send(shard, report)
		}
	}
}

// BucketOf returns this shard's copy of a limit's bucket.
func (s *Manager) BucketOf(limit *quota.Limit) *quota.Bucket {
	return s.buckets.Get(limit, s.World.Loop.Now())
}

// CountThrottle records that a bucket has delayed a connection.
func (s *Manager) CountThrottle(b *quota.Bucket, delay time.Duration) {
	b.Throttled += delay
	s.throttled[b.Kind] += delay
	s.throttles[b.Kind]++
}

// SetAcceptRates applies max.connection.creation.rate (KIP-612).
func (s *Manager) SetAcceptRates(layers config.Layers) {
	s.Accepts = map[string][]*quota.Limit{}
	for _, l := range s.Node.Listeners {
		add := func(subject, setting string) {
			if rate, set := layers.Integer(setting); set && rate < math.MaxInt32 {
				// With a rate of 0 Kafka still accepts a connection each second.
				s.Accepts[l.Name] = append(s.Accepts[l.Name], &quota.Limit{
					Key:  quota.Key{Kind: quota.Accepts, Subject: subject},
					Rate: quota.Rate(max(rate, 1)) * quota.One})
			}
		}
		add(l.Name, config.ListenerSetting(l.Name, config.MaxConnectionCreationRate))
		if c := s.Node.Cluster; c == nil || c.Brokers != l.Name || len(s.Node.Listeners) == 1 {
			add("", config.MaxConnectionCreationRate)
		}
	}
}
