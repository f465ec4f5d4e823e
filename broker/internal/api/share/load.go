package share

import (
	"odradek/broker/internal/persister"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/protocol/ancestry"
	"odradek/core/sharepartition"
	"odradek/core/task"
	"odradek/replica/tiering"
)

// readState loads the partition, or checks that its state still matches the stored state. It
// retries until it succeeds or the partition closes.
func (p *partition) readState(t *task.Task) {
	p.reads.begun++
	for h := p.handler; !p.isClosed(); {
		began := t.Now()
		stored, code := h.Persister.Read(t, p.key, p.leaderEpoch)
		if code != kafka.None || p.isClosed() {
			p.fail(t, code)
			continue
		}
		p.contacted = began
		if p.state == nil {
			p.load(t, stored)
		} else if stored.StateEpoch != p.stateEpoch ||
			!p.state.Matches(stored.StartOffset, rangesOf(stored)) {
			h.World.Log.Info("share partition was reset", p.logAttrs("offset", stored.StartOffset)...)
			p.reset()
		}
		if !p.isClosed() {
			p.reads.complete()
			p.wakeNext()
		}
		return
	}
}

// load builds the partition's state, or closes the partition.
func (p *partition) load(t *task.Task, stored persister.State) {
	h := p.handler
	p.stateEpoch, p.config = stored.StateEpoch, h.configOf(p.key.Group)
	if stored.StartOffset < 0 {
		// Store the initial offset before any delivery. The next leader could otherwise choose a later
		// offset and skip records.
		stored.StartOffset = p.initialOffset(t)
		if !p.write(t, persister.Update{StartOffset: stored.StartOffset}) {
			return
		}
	}
	if end := p.hosted.Log.LogEndOffset(); stored.StartOffset > end {
		h.World.Log.Warn("share group starts after the end of the log", p.logAttrs("offset",
			stored.StartOffset, "log_end_offset", end, "remedy", "reset the group's offsets")...)
	}
	p.state = sharepartition.Load(&p.config.delivery, t.Now(), stored.StartOffset, rangesOf(stored))
	h.counters.loads++
	h.World.Trace.Sometimes("a share partition loads records in flight", len(stored.Ranges) > 0)
	p.trace("share partition loaded", int64(p.stateEpoch))
	h.World.Log.Debug("share partition loaded", p.logAttrs("offset", stored.StartOffset)...)
	p.used = t.Now()
	p.startArchiving()
	p.onTimer()
}

// initialOffset applies share.auto.offset.reset. It closes the partition on an error.
func (p *partition) initialOffset(t *task.Task) kafka.Offset {
	h, policy := p.hosted, p.config.OffsetReset
	if policy.Earliest || p.mayHaveLostItsStart() {
		return h.Log.FlushedStartOffset()
	}
	for !h.IsSettled() { // a new leader's high watermark may lag
		if t.Sleep(retryInterval); p.isClosed() {
			return kafka.NoOffset
		}
	}
	latest := h.HighWatermark()
	if !policy.ByDuration {
		return latest
	}
	since := max(0, p.handler.World.Clock.Wall()-kafka.Timestamp(policy.DurationMs))
	var found log.Found
	var err error
	if tiering.NeedsLookup(h, since) {
		found, err = p.handler.Tiering.Lookup(h, since, latest, 0).Await(t)
	} else {
		found, err = h.OffsetForTimestamp(t, since, latest)
	}
	if err != nil && !p.isClosed() {
		h.ReportReadError(err)
		p.close(kafka.ErrKafkaStorageError)
	}
	if found.Found {
		return found.Offset
	}
	return latest
}

// mayHaveLostItsStart reports whether the log still reaches back to a restore, and the group has no
// share.auto.offset.reset of its own. A group that first ran after the last upload has lost both
// that setting and its state. It looks like a new group, but the default would skip its jobs.
func (p *partition) mayHaveLostItsStart() bool {
	img, id := p.handler.Image, p.hosted.Partition
	_, chosen := img.Config(image.GroupResource(p.key.Group)).Get(config.GroupShareAutoOffsetReset)
	topic := img.TopicByID(id.Topic)
	if chosen || topic == nil {
		return false
	}
	ancestors, _ := ancestry.DecodeAncestors([]byte(topic.Ancestry)) // the controller has encoded it
	if len(ancestors) == 0 {
		return false
	}
	restoredEnd := ancestors[len(ancestors)-1].End(int32(id.Partition))
	return int64(p.hosted.Log.FlushedStartOffset()) <= restoredEnd
}

func rangesOf(stored persister.State) []sharepartition.Range {
	ranges := make([]sharepartition.Range, len(stored.Ranges))
	for i, r := range stored.Ranges {
		ranges[i] = sharepartition.Range{State: sharepartition.State(r.State),
			Offsets: sharepartition.Offsets{First: r.First, End: r.Last + 1}, Deliveries: r.DeliveryCount}
	}
	return ranges
}
