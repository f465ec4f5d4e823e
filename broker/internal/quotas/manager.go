package quotas

import (
	"math"
	"time"

	"odradek/core/base/budget"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/quota"
	"odradek/core/shard"
	"odradek/core/task"
)

// Manager holds the quota rules and token buckets of a shard. Other packages only read its exported
// fields.
type Manager struct {
	*shard.Context

	// Rules has the quotas of applied. Version increases when they change.
	Rules   quota.Rules
	applied *image.Image
	Version int
	// Accepts are the limits of max.connection.creation.rate, by listener.
	Accepts map[string][]*quota.Limit
	Window  quota.Window
	buckets *quota.Buckets
	// memory counts the buckets. expiry is armed while there are any.
	memory budget.Account
	expiry *task.Timer
	// report is the timer for the next usage report. It is armed while reportDue is set.
	report    *task.Timer
	reportDue bool
	// throttles counts the times that a connection was throttled, and throttled is the total duration.
	throttles [quota.Kinds]int64
	throttled [quota.Kinds]time.Duration
}

// New returns the Manager of a shard.
func New(ctx *shard.Context) *Manager {
	m := &Manager{Context: ctx, applied: image.Empty()}
	layers := config.StaticLayers(m.Static)
	window := func(samples, seconds string) (w quota.Window) {
		w.Samples, _ = layers.Integer(samples)
		w.Seconds, _ = layers.Integer(seconds)
		return w
	}
	m.Window = window(config.QuotaWindowNum, config.QuotaWindowSeconds)
	m.buckets = quota.NewBuckets(m.Window,
		window(config.ControllerQuotaWindowNum, config.ControllerQuotaWindowSeconds))
	m.memory = ctx.Budget.Open(budget.Quotas)
	m.buckets.MayGrow = m.mayGrow
	m.expiry = m.World.Loop.NewTimer(m.expireBuckets)
	m.report = m.World.Loop.NewTimer(func() {
		m.reportDue = false
		m.reportUsage(m.buckets.Report())
	})
	return m
}

// Receive handles a message from another shard and reports whether it was for this package.
func (m *Manager) Receive(message any) bool {
	switch report := message.(type) {
	case quotaReport:
		m.buckets.Merge(report, m.World.Loop.Now())
		m.countBuckets()
	default:
		return false
	}
	return true
}

// Timed calls work, which is the part of a request that another shard has sent to this one. If
// limit is not nil, the duration of the call is charged to it.
func (m *Manager) Timed(limit *quota.Limit, work func()) {
	if limit == nil {
		work()
		return
	}
	began := m.World.Precise()
	work()
	m.Charge(m.BucketOf(limit), int64(m.World.Precise().Since(began)))
}

// TimedTask is like Timed for work that may block. It includes the time on worker threads.
func (m *Manager) TimedTask(t *task.Task, limit *quota.Limit, work func()) {
	if limit == nil {
		work()
		return
	}
	spent := t.Timed(m.World.Precise, work)
	m.Charge(m.BucketOf(limit), int64(spent))
}

// OnWorker runs work on a worker thread, and charges its time unless limit is nil.
func (m *Manager) OnWorker(t *task.Task, limit *quota.Limit, work func()) {
	m.TimedTask(t, limit, func() { m.World.OnWorker(t, work) })
}

// quotaReportInterval is how long a shard accumulates small usage before reporting it to the
// others.
const quotaReportInterval = 250 * time.Millisecond

// quotaReport carries one shard's usage to the others. Receivers must not modify it.
type quotaReport []quota.Usage

// updatesMax is the number of changed quotas above which a worker thread indexes all of them again.
const updatesMax = 8192

// Apply loads the quotas of the shard's next image and reports whether they changed.
func (m *Manager) Apply(t *task.Task, next *image.Image) (changed bool) {
	var changes [][2]*record.ClientQuotaRecord
	for old, now := range next.ChangedQuotas(m.applied) {
		t.Pace(1)
		changes = append(changes, [2]*record.ClientQuotaRecord{old, now})
	}
	m.applied = next
	if len(changes) == 0 {
		return false
	}
	few := len(changes) <= m.World.Limit("quota changes without a new index", 1, updatesMax)
	if !few || !m.Rules.Update(changes) {
		var rules quota.Rules
		m.Compute(t, shard.Entries(next), func() { rules = quota.NewRules(next.Quotas()) })
		m.Rules = rules
	}
	m.Version++
	return true
}

// Charge adds usage to a bucket and reports it to the other shards.
func (m *Manager) Charge(b *quota.Bucket, amount int64) {
	now := m.World.Loop.Now()
	cost := b.Charge(amount, now)
	if m.World.Shards.Count() == 1 {
		return
	}
	m.reportUsage(m.buckets.Note(b, cost))
	if !m.reportDue {
		m.reportDue = true
		m.report.Set(now.Plus(quotaReportInterval))
	}
}

func (m *Manager) reportUsage(report quotaReport) {
	if len(report) == 0 {
		return
	}
	for shard := range m.World.Shards.Count() {
		if shard != m.Index() {
			m.World.Shards.Send(shard, report)
		}
	}
}

// BucketOf returns this shard's copy of a limit's bucket.
func (m *Manager) BucketOf(limit *quota.Limit) *quota.Bucket {
	b := m.buckets.Get(limit, m.World.Loop.Now())
	m.countBuckets()
	return b
}

// CountThrottle records that a bucket has delayed a connection.
func (m *Manager) CountThrottle(b *quota.Bucket, delay time.Duration) {
	b.Throttled += delay
	m.throttled[b.Kind] += delay
	m.throttles[b.Kind]++
}

// SetAcceptRates applies max.connection.creation.rate (KIP-612).
func (m *Manager) SetAcceptRates(layers config.Layers) {
	m.Accepts = map[string][]*quota.Limit{}
	for _, l := range m.Node.Listeners {
		add := func(subject, setting string) {
			if rate, set := layers.Integer(setting); set && rate < math.MaxInt32 {
				// Treat a rate of 0 as 1, because Kafka then still accepts one connection per second.
				m.Accepts[l.Name] = append(m.Accepts[l.Name], &quota.Limit{
					Key:  quota.Key{Kind: quota.Accepts, Subject: subject},
					Rate: quota.Rate(max(rate, 1)) * quota.One})
			}
		}
		add(l.Name, config.ListenerSetting(l.Name, config.MaxConnectionCreationRate))
		if c := m.Node.Cluster; c == nil || c.Brokers != l.Name || len(m.Node.Listeners) == 1 {
			add("", config.MaxConnectionCreationRate)
		}
	}
}
