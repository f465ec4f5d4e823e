package partitions

import (
	"errors"
	"fmt"

	"odradek/broker/internal/storage"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/task"
	"odradek/replica"
)

// OpenTopic opens the changed partitions that this shard owns and doesn't have. They have no
// role until SetRoles.
func (s *Table) OpenTopic(t *task.Task, next *image.Image, change image.TopicChange) {
	topic := change.New
	var missing, led []kafka.TopicPartition
	for i, p := range Changed(change) {
		id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
		if !s.HasReplica(id, p) || s.byID[id] != nil || s.detached[id] {
			continue
		}
		if s.offlineReported && s.store.IsUnavailable(id) {
			continue // already reported
		}
		missing = append(missing, id)
		if p.Leader == s.Node.NodeID {
			led = append(led, id)
		}
	}
	var settings config.TopicConfig
	if len(missing) > 0 { // most changes are of leaders and ISRs, and open nothing
		settings = s.View(next).TopicConfig(topic.Name)
	}
	offline := len(s.offline)
	task.Each(t, "open a partition", len(missing), concurrentOpensMax, func(t *task.Task, i int) {
		s.paceChange(t)
		id := missing[i]
		assigned := topic.Partition(id.Partition).Directory(s.Node.NodeID)
		l, dir, err := s.store.OpenLog(t, topic.Name, id, assigned, logConfig(s.Node, settings))
		if err != nil {
			s.markOffline(topic, id, err)
			return
		}
		hosted := s.host(topic.Name, id, l, dir, settings)
		if failed := hosted.Log.Failed(); errors.Is(failed, log.ErrCorrupt) || s.store.IsLost(id) {
			s.markOffline(topic, id, failed) // it stays hosted and returns errors
			hosted.ReportReadError(failed)
		}
		s.add(id, hosted)
	})
	s.reportOffline(topic.Name, s.offline[offline:])
	if s.offlineReported {
		s.offline = s.offline[:offline] // already reported; retries must not accumulate errors
	}
	s.reportOpenTransactions(next, topic.Name, led)
}

// concurrentOpensMax limits the partitions that a shard opens concurrently. Opening mostly waits
// for a journal commit, which they share.
const concurrentOpensMax = 128

// host returns the partition for an open log.
func (s *Table) host(topic string, id kafka.TopicPartition, l *log.Log, dir *storage.Dir,
	settings config.TopicConfig) *Hosted {
	h := &Hosted{Replica: replica.New(topic, l, id, s.Node.NodeID), Dir: dir, table: s,
		slot: s.slots.take()}
	if s.Node.Cluster != nil {
		h.ForgetHighWatermark()
		h.Restore(s.watermarks.loaded[id])
	}
	h.Rules.Codecs = s.codecs
	h.Rules.DecompressedMax, h.Rules.AtOnce = batch.DefaultDecompressedMax, true
	h.Rules.Partition = fmt.Sprintf("%s-%d", topic, id.Partition)
	h.configure(s.Node, settings)
	return h
}
