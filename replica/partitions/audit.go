package partitions

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"odradek/controller"
	"odradek/core/base/budget"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/replica"
)

// The simulator calls these checks between turns. They change nothing, and they restate the rules
// on purpose: a check that called the code that it checks would share its faults.

// IsChanging reports whether the partitions may differ from the image, because a change is being
// applied.
func (tbl *Table) IsChanging() bool {
	return tbl.changing.Held() || tbl.ImageIsAhead || !tbl.Serving || tbl.Stopping
}

// Audit compares the table with the image and the logs, and calls also for each partition.
func (tbl *Table) Audit(also func(*Hosted) error) error {
	if tbl.IsChanging() {
		return nil
	}
	var count int
	var producerBytes, segmentBytes int64
	for topic := range tbl.Image.Topics() {
		route := tbl.routes.byID[topic.ID]
		if route == nil || route != tbl.routes.byName[topic.Name] ||
			len(route.Partitions) != topic.PartitionCount() {
			return fmt.Errorf("the route of topic %s is missing or outdated", topic.Name)
		}
		for i, p := range topic.Partitions() {
			h := tbl.byID[kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}]
			if route.Partitions[i].Hosted != h {
				return fmt.Errorf("the route of %s-%d does not lead to its replica", topic.Name, i)
			}
			if h == nil {
				continue
			}
			if err := cmp.Or(h.auditRole(p), h.auditWaiters(p), also(h)); err != nil {
				return fmt.Errorf("%s-%d: %w", topic.Name, i, err)
			}
			count++
			producerBytes += h.producerBytes
			segmentBytes += h.segmentBytes
		}
	}
	switch {
	case count != len(tbl.byID) || len(tbl.routes.byID) != tbl.Image.TopicCount():
		return errors.New("a replica or route has outlived its topic")
	case tbl.Budget.Used(budget.Producers) != producerBytes:
		return errors.New("the budget for producers differs from the sum over the partitions")
	case tbl.Budget.Used(budget.Segments) != segmentBytes:
		return errors.New("the budget for segments differs from the sum over the partitions")
	}
	return nil
}

// auditRole compares the replica with the partition's metadata.
func (h *Hosted) auditRole(p *image.Partition) error {
	self := h.table.Node.NodeID
	awaitsBucket := p.Leader == self && p.RecoveryState == record.Recovering && !h.Leads()
	if h.roleDeferred || awaitsBucket {
		return nil
	}
	role := replica.Follower
	if p.Leader == self {
		role = replica.Leader
	} else if p.Leader == kafka.NoBroker || !slices.Contains(p.Replicas, self) {
		role = replica.Offline
	}
	sameLeader := role == replica.Offline || h.Leader() == p.Leader
	sameISR := h.table.Node.Cluster == nil || slices.Equal(h.ISR(), p.ISR)
	if h.Role() != role || h.Epoch() != p.LeaderEpoch || !sameLeader || !sameISR ||
		h.ReplicaCount != p.ReplicationFactor() {
		return fmt.Errorf("its role is %v with leader %d, epoch %d and ISR %v, but the metadata is %+v",
			h.Role(), h.Leader(), h.Epoch(), h.ISR(), *p)
	}
	return nil
}

// auditWaiters recomputes the watermarks, and checks that no request waits for one that it has.
func (h *Hosted) auditWaiters(p *image.Partition) error {
	commit, flush, deletion := h.Awaited()
	if !h.Leads() && min(commit, flush, deletion) != math.MaxInt64 {
		return errors.New("a write waits on a replica that does not lead")
	}
	if !h.Leads() || h.roleDeferred || h.Log.Failed() != nil {
		return nil
	}
	low, high := h.Log.FlushedStartOffset(), h.Log.FlushedEndOffset()
	for _, id := range p.Replicas {
		if !h.isElectableFollower(p, id) {
			continue
		}
		start, end, fetched := h.FollowerLog(id)
		if !fetched {
			start, end = kafka.NoOffset, kafka.NoOffset
		}
		low = min(low, start)
		high = min(high, end)
	}
	switch {
	case h.HighWatermark() < high:
		return fmt.Errorf("the high watermark is %d, but all have flushed %d", h.HighWatermark(), high)
	case commit <= h.HighWatermark():
		return fmt.Errorf("a write waits for offset %d, which is committed", commit)
	case flush <= h.Log.FlushedEndOffset():
		return fmt.Errorf("a write waits for offset %d, which is flushed", flush)
	case deletion <= low:
		return fmt.Errorf("a deletion waits for offset %d, but all logs start at %d", deletion, low)
	}
	return nil
}

func (h *Hosted) isElectableFollower(p *image.Partition, id kafka.BrokerID) bool {
	if h.table.Node.Cluster == nil || id == h.table.Node.NodeID {
		return false
	}
	proposed := h.Proposed() != nil &&
		slices.ContainsFunc(h.Proposed().ISR, func(m replica.Member) bool { return m.ID == id })
	return proposed || slices.Contains(p.ISR, id) || slices.Contains(p.ELR, id)
}

// AuditSettings compares the partition's copies of its topic's settings with the current ones.
func (h *Hosted) AuditSettings(want *config.TopicConfig) error {
	got := *want
	got.MinInsyncReplicas = h.minISR
	got.Throttled = h.Throttled
	got.Remote = h.Remote
	got.MinCompactionLagMs = h.minCompactionLagMs
	got.CleanupCompact = h.Rules.CompactedTopic
	got.LogAppendTime = h.Rules.TimestampType == batch.LogAppendTime
	got.TimestampBeforeMaxMs = h.Rules.BeforeMaxMs
	got.TimestampAfterMaxMs = h.Rules.AfterMaxMs
	got.MaxMessageBytes = h.Rules.MaxMessageBytes
	got.MaxDecompressedMessageBytes = h.Rules.RecordBytesMax
	if !controller.IsInternal(h.Topic) {
		got.ValidateHeaderOnly = h.Rules.HeaderOnly
	}
	if want.CleanupDelete {
		got.RetentionMs = h.Retention.Ms
		got.RetentionBytes = h.Retention.Bytes
	}
	if got != *want {
		return fmt.Errorf("it has the settings %+v instead of %+v", got, *want)
	}
	return nil
}

// NextSweeps returns the wall times at which retention and compaction next visit the partition. It
// reads the schedules themselves, and not only the partition's note of its entries.
func (h *Hosted) NextSweeps() (retention, compaction kafka.Timestamp) {
	next := func(k sweep) kafka.Timestamp {
		if _, listed := h.table.schedules[k].Get(visit{h.dueAt[k], h}); !listed {
			return log.NeverDue
		}
		return h.dueAt[k]
	}
	return next(retentionSweep), next(compactionSweep)
}

// CheckSchedules returns an error if a change of the partition has not reached the budget or a
// sweep. It relies on the log's deadlines, which package logaudit checks against the files.
func (h *Hosted) CheckSchedules() error {
	if h.IsBusy() || h.Log.Failed() != nil {
		return nil
	}
	now := h.table.World.Clock.Wall()
	checkpoint := h.HighWatermark()
	if checkpoint <= h.Log.LogStartOffset() || h.Log.EpochAt(checkpoint-1) < 0 {
		checkpoint = 0
	}
	switch {
	case h.memory != nil && h.producerBytes < h.Log.ProducerBytes():
		return errors.New("the budget does not count all producer state")
	case h.memory != nil && h.segmentBytes < h.Log.SegmentMemoryBytes():
		return errors.New("the budget does not count all segments")
	case h.dueAt[watermarkSweep] > now && h.checkpointed.Offset != checkpoint:
		return errors.New("the high watermark has changed, but its checkpoint skips the partition")
	case h.dueAt[retentionSweep] > now && h.dueAt[retentionSweep] > h.retentionDeadline():
		return errors.New("retention skips the partition beyond its deadline")
	case h.dueAt[compactionSweep] > now && now >= h.table.visitedAt && h.isMaintainable() &&
		h.Log.Dirt(now, h.cleanableEnd()).Due():
		return errors.New("compaction is due, but the cleaner skips the partition")
	}
	return nil
}
