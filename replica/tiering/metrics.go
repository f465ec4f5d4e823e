package tiering

import (
	"strconv"
	"time"

	"odradek/core/base/opaque"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/order"
	"odradek/core/protocol/dirstate"
	"odradek/core/stats"
	"odradek/core/task"
	"odradek/replica/partitions"
)

// metrics are the counters of a shard.
type metrics struct {
	topics opaque.Map[kafka.TopicID, *counters]
	// failing counts the partitions with a problem.
	failing        int64
	readsFailUntil kafka.Instant
	throttled      [2]time.Duration
}

// counters count the segments and bytes of a topic.
type counters struct {
	topic                                  string
	copyBytes, copyRequests, copyErrors    int64
	fetchBytes, fetchRequests, fetchErrors int64
	deleteRequests, deleteErrors           int64
}

func (m *metrics) init() {
	m.topics = order.NewMap[kafka.TopicID, *counters](kafka.TopicID.Compare)
}

func (p *partition) counters() *counters {
	topics := p.manager.metrics.topics
	c, ok := topics.Get(p.Partition.Topic)
	if !ok {
		c = &counters{topic: p.Topic}
		topics.Put(p.Partition.Topic, c)
	}
	return c
}

func (m *metrics) dropDeleted(img *image.Image) {
	var deleted []kafka.TopicID
	for id := range m.topics.Entries() {
		if img.TopicByID(id) == nil {
			deleted = append(deleted, id)
		}
	}
	for _, id := range deleted {
		m.topics.Delete(id)
	}
}

// Sizes returns the sizes of a stored partition, or nil unless this broker leads it.
func (m *Manager) Sizes(h *partitions.Hosted) *dirstate.Tiers {
	if !h.Leads() || !m.isStored(h) || h.Log.Failed() != nil {
		return nil
	}
	local := h.Log.SizeBytes()
	p := m.of(h)
	sizes := &dirstate.Tiers{Remote: -1, Total: -1, Copied: local, Exposure: *p.exposed()}
	if !h.Log.HasOffloaded() && sizes.Exposure.BackupOnly {
		sizes.Total = local
	}
	if p.seen == nil || !p.term.isCurrent(p) {
		return sizes
	}
	sizes.Remote, sizes.Total = p.seen.Total().Bytes, local
	if h.Log.HasOffloaded() {
		tail := p.unsavedBytes()
		if sizes.Total = sizes.Remote + tail; m.Node.Remote.FollowerStartsAtLastTiered {
			sizes.Copied = tail
		}
	}
	return sizes
}

// AddMetrics adds the metrics of tiered storage to a snapshot, once a topic has been tiered. It
// yields.
func (m *Manager) AddMetrics(t *task.Task, into *stats.Snapshot) {
	if m.bucket == nil {
		return
	}
	m.addExposure(t, into)
	const prefix = "kafka_server_brokertopicmetrics_remote"
	for i := 0; i < len(m.states); i++ {
		p := m.states[i]
		if p == nil || !p.term.isCurrent(p) {
			continue
		}
		p.counters() // so that the counters start at 0
		add := func(value int64, name string) { into.Add(value, prefix+name, "topic", p.Topic) }
		uploaded := p.Log.LocalStartOffset()
		if p.seen != nil {
			total := p.seen.Total()
			add(total.Bytes, "logsizebytes")
			add(total.Segments, "logmetadatacount")
			uploaded = max(uploaded, p.seen.End)
		}
		segments, bytes := p.Log.ClosedAfter(uploaded)
		add(bytes*stats.One(!p.Remote.CopyDisabled), "copylagbytes")
		add(segments*stats.One(!p.Remote.CopyDisabled), "copylagsegments")
		add(p.term.expired.Bytes, "deletelagbytes")
		add(p.term.expired.Segments, "deletelagsegments")
		t.Pace(1)
	}
	for _, c := range m.metrics.topics.Entries() {
		add := func(value int64, name string) { into.Add(value, prefix+name+"_total", "topic", c.topic) }
		add(c.copyBytes, "copybytes")
		add(c.copyRequests, "copyrequests")
		add(c.copyErrors, "copyerrors")
		add(c.fetchBytes, "fetchbytes")
		add(c.fetchRequests, "fetchrequests")
		add(c.fetchErrors, "fetcherrors")
		add(c.deleteRequests, "deleterequests")
		add(c.deleteErrors, "deleteerrors")
	}
	var cached usage
	for _, b := range m.cache.blocks {
		cached.add(b, 1)
	}
	into.Add(cached.bytes, "odradek_remote_cache_bytes")
	into.Add(m.metrics.failing, "odradek_remote_failing_partitions")
	into.Add(m.bucket.Requests, "odradek_remote_requests_total")
	into.Add(m.bucket.Failures, "odradek_remote_failed_requests_total")
	into.Add(m.metrics.throttled[copying].Milliseconds(),
		"odradek_remote_copy_throttle_milliseconds_total")
	into.Add(m.metrics.throttled[fetching].Milliseconds(),
		"odradek_remote_fetch_throttle_milliseconds_total")
}

// addExposure adds the metrics of the records that are only local.
func (m *Manager) addExposure(t *task.Task, into *stats.Snapshot) {
	var overdue int64
	for i := 0; i < len(m.states); i++ {
		p := m.states[i]
		if p == nil || !p.isResponsible() {
			continue
		}
		e := p.exposed()
		overdue += stats.One(e.IsOverdue())
		if e.Records < 0 { // without the manifest, any local record may be missing from the store
			e.Records = int64(p.HighWatermark() - p.firstUnsaved())
			e.Bytes = p.unsavedBytes()
		}
		into.Add(e.Records, "odradek_remote_pending_records", "topic", p.Topic)
		into.Add(e.Bytes, "odradek_remote_pending_bytes", "topic", p.Topic)
		into.Add(e.AgeMs, "odradek_remote_pending_age_milliseconds", "topic", p.Topic,
			"partition", strconv.Itoa(int(p.Partition.Partition)))
		t.Pace(1)
	}
	into.Add(overdue, "odradek_remote_overdue_partitions")
}
