package broker

import (
	"fmt"
	"slices"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/shard"
	"odradek/replica/partitions"
)

// partitionWaits finds partitions whose high watermark is stuck or whose coordinator is slow to
// load. Each check scans and tracks at most shard.PartitionsPerTurn partitions, so its cost is
// bounded.
type partitionWaits struct {
	cursor  int
	waits   []partitionWait
	tracked map[*partitions.Hosted]bool
}

// partitionWait tracks one partition until its high watermark reaches offset and its coordinator,
// if it has one, is loaded.
type partitionWait struct {
	wait
	hosted *partitions.Hosted
	epoch  kafka.LeaderEpoch
	offset kafka.Offset
}

func (p *partitionWaits) check(s *Shard) {
	p.waits = slices.DeleteFunc(p.waits, func(w partitionWait) bool {
		if w.isPending(s) {
			return false
		}
		delete(p.tracked, w.hosted)
		return true
	})
	p.scan(s)
	for i := range p.waits {
		if w := &p.waits[i]; w.due(s.ctx.World, true) {
			w.explain(s)
		}
	}
}

func (p *partitionWaits) scan(s *Shard) {
	if p.tracked == nil {
		p.tracked = map[*partitions.Hosted]bool{}
	}
	list, added := s.partitions.Unsorted() // cheaper than s.partitions.All, which sorts
	for range min(len(list)+len(added), shard.PartitionsPerTurn-len(p.waits)) {
		var hosted *partitions.Hosted
		if p.cursor = (p.cursor + 1) % (len(list) + len(added)); p.cursor < len(list) {
			hosted = list[p.cursor]
		} else {
			hosted = added[p.cursor-len(list)]
		}
		if hosted.Retired || !hosted.Leads() || p.tracked[hosted] {
			continue
		}
		w := partitionWait{hosted: hosted, epoch: hosted.Epoch(), offset: hosted.Log.LogEndOffset()}
		if w.isPending(s) {
			p.waits, p.tracked[hosted] = append(p.waits, w), true
		}
	}
}

func (w *partitionWait) isPending(s *Shard) bool {
	h := w.hosted
	if h.Retired || !h.Leads() || h.Epoch() != w.epoch {
		return false
	}
	c := s.router.CoordinatorAt(h.Partition)
	return h.HighWatermark() < w.offset || c != nil && c.Machine() == nil
}

func (w *partitionWait) explain(s *Shard) {
	h := w.hosted
	attrs := []any{"topic", h.Topic, "partition", h.Partition.Partition}
	switch {
	case h.HighWatermark() >= w.offset:
		w.log(s.ctx.World, "coordinator is still loading", append(attrs, "bytes", h.Log.SizeBytes())...)
	case h.Log.FlushedEndOffset() < w.offset:
		w.log(s.ctx.World, "acknowledgements are waiting for the local disk", attrs...)
	default:
		var lagging []kafka.BrokerID
		for b := range s.ctx.Image.Brokers() {
			if _, end, known := h.FollowerLog(b.ID); h.HasFollower(b.ID) && h.WaitsFor(b.ID) &&
				(!known || end < w.offset) {
				lagging = append(lagging, b.ID)
			}
		}
		w.log(s.ctx.World, "acknowledgements are waiting for followers",
			append(attrs, "followers", lagging, "isr", h.ISR(), "offset", h.HighWatermark())...)
	}
}

// unavailableWaits tracks, on the active controller, the partitions that lack a leader or reject
// acks=all. Both are expected while brokers restart.
type unavailableWaits struct {
	leaderless, underMinISR partitionsWait
	// scanned is the metadata offset at which the partitions were counted.
	scanned kafka.Offset
}

// partitionsWait lasts while any partition is in a certain state.
type partitionsWait struct {
	wait
	count   int
	example string
}

func (u *unavailableWaits) check(s *Shard) {
	img := s.cluster.ControllerImage()
	if img != nil && img.Provenance().LastOffset != u.scanned {
		u.scan(controller.ViewOf(s.ctx).At(img))
	}
	report := func(w *partitionsWait, message, remedy string) {
		if w.due(s.ctx.World, img != nil && w.count > 0) {
			w.expected = true
			w.log(s.ctx.World, message, "count", w.count, "example", w.example, "remedy", remedy)
		}
	}
	report(&u.leaderless, "partitions have no leader", "start the brokers that have their replicas")
	report(&u.underMinISR, "partitions are below min.insync.replicas and reject acks=all",
		"start the brokers that have their replicas, and let them catch up")
}

func (u *unavailableWaits) scan(v controller.View) {
	u.scanned = v.Image.Provenance().LastOffset
	u.leaderless.count = 0
	u.underMinISR.count = 0
	for topic := range v.Image.Topics() {
		for i, p := range topic.Partitions() {
			factor := p.ReplicationFactor()
			if p.Leader == kafka.NoBroker {
				u.leaderless.add(topic.Name, i)
			} else if len(p.ISR) < factor && len(p.ISR) < v.MinISR(topic.Name).For(factor) {
				u.underMinISR.add(topic.Name, i)
			}
		}
	}
}

func (w *partitionsWait) add(topic string, partition int) {
	if w.count == 0 {
		w.example = fmt.Sprintf("%s-%d", topic, partition)
	}
	w.count++
}
