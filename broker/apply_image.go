package broker

import (
	"errors"
	"fmt"
	"slices"

	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/task"
	"odradek/replica"
)

// imageApplied tells shard 0 that another shard has applied an image.
type imageApplied struct {
	shard int
	// upTo and number are the update's.
	upTo   kafka.Offset
	number int
}

// followImage has an image applied after those before it.
func (s *Shard) followImage(update imageUpdate) {
	s.updates = append(s.updates, update)
	if len(s.updates) == 1 {
		s.world.Loop.Spawn("apply metadata", s.applyUpdates)
	}
}

// applyUpdates applies images until there are no more. Those that have come meanwhile are
// one step: opening many partitions at a time costs little more than opening one.
func (s *Shard) applyUpdates(t *task.Task) {
	for len(s.updates) > 0 {
		step := s.updates
		changes := make([]image.Changes, len(step))
		for i := range step {
			changes[i] = step[i].changes
		}
		last := step[len(step)-1]
		s.applyImage(t, last.image, image.Merge(changes))
		applied := imageApplied{s.index(), last.upTo, last.number}
		if s.index() == 0 {
			s.metadataLoader.appliedBy(applied)
		} else {
			s.world.Shards.Send(0, applied)
		}
		s.updates = s.updates[len(step):]
	}
	s.updates = nil
}

// applyImage makes an image the shard's own: it makes and opens the partitions that
// are new, lets go of those that were deleted, and applies changed
// configurations. What it can't do leaves a partition offline; the metadata
// stand.
func (s *Shard) applyImage(t *task.Task, next *image.Image, changes image.Changes) {
	s.beginChangingPartitions(t)
	defer s.endChangingPartitions()
	if s.image.Provenance().LastOffset < 0 || slices.ContainsFunc(changes.Configs, isBroker) {
		s.reconfigureNode(next)
	}
	s.applyQuotas(t, next)
	if s.counters != nil && s.index() == 0 && s.serving {
		s.counters.changes.Count(changes.Topics, s.node.NodeID, s.controller != nil)
	}
	gone := func(c image.TopicChange) bool {
		return c.Old != nil && (c.New == nil || c.New.ID != c.Old.ID)
	}
	for _, change := range changes.Topics {
		if gone(change) {
			s.leaving = append(s.leaving, change.Old.ID)
		}
	}
	for _, change := range changes.Topics {
		if gone(change) {
			s.dropTopic(t, change.Old)
		}
	}
	for _, change := range changes.Topics {
		if change.New != nil {
			s.forgetDamaged(t, change.New)
			s.openTopic(t, next, change.New)
		}
	}
	before := s.image
	s.image, s.leaving = next, nil
	s.reviewLogins(before)
	s.topicVersions.note(next.Provenance().LastOffset, changes.Topics)
	var deleted []string
	for _, change := range changes.Topics {
		if gone(change) {
			s.dropRoute(change.Old)
			deleted = append(deleted, change.Old.Name)
		}
	}
	for _, change := range changes.Topics {
		if change.New != nil {
			s.setRoute(change.New)
			s.setRoles(t, change.New)
			s.dropMoved(t, change.New)
			s.disqualifyDamaged(change.New)
			s.beginRecovery(change.New)
		}
	}
	s.followLeaders()
	s.reconfigure(changes.Configs)
	s.telemetry.noteChanges(changes.Configs)
	s.topicsDeleted(deleted)
}

func isBroker(r image.Resource) bool { return r.Type == record.BrokerResource }

// reconfigureNode applies the settings that change while the node runs.
func (s *Shard) reconfigureNode(next *image.Image) {
	node, err := s.view(next).Layers().Node()
	if err != nil {
		return
	}
	s.node = &node
	if s.certificates != nil && s.index() == 0 { //sim:unreached it has no TLS
		s.certificates.Configure(s.view(next).Layers())
	}
	s.setThrottles(next)
	s.configureScrub(s.view(next).Layers())
	s.setAcceptRates(s.view(next).Layers())
	s.overrideConnectionLimits(s.view(next).Layers())
	s.limitConnections()
	if s.cleaner != nil {
		s.cleaner.SetConfig(s.cleanerConfig())
	}
}

// openTopic opens the topic's partitions that this shard owns and doesn't have. They have no
// role until setRoles.
func (s *Shard) openTopic(t *task.Task, next *image.Image, topic *image.Topic) {
	var missing, led []kafka.TopicPartition
	for i, p := range topic.Partitions() {
		id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
		if !s.hasReplica(id, p) || s.hosts[id] != nil {
			continue
		}
		missing = append(missing, id)
		if p.Leader == s.node.NodeID {
			led = append(led, id)
		}
	}
	var settings config.TopicConfig
	if len(missing) > 0 { // most changes are of leaders and ISRs, and open nothing
		settings = s.view(next).TopicConfig(topic.Name)
	}
	offline := len(s.offline)
	task.Each(t, "open a partition", len(missing), opensAtATime, func(t *task.Task, i int) {
		id := missing[i]
		host, err := s.openPartition(t, topic.Name, id, settings)
		if err != nil {
			s.goesOffline(topic, id, err)
			return
		}
		if failed := host.Log.Failed(); errors.Is(failed, log.ErrCorrupt) {
			s.goesOffline(topic, id, failed) // its host answers for it
			host.readFailed(failed)
		}
		s.addHost(id, host)
	})
	s.tellOffline(topic.Name, s.offline[offline:])
	if s.offlineReported {
		s.offline = s.offline[:offline] // told, and perhaps tried again for as long as the disk is full
	}
	s.tellOpenTransactions(next, topic.Name, led)
}

// opensAtATime is how many partitions a shard opens or makes at the same time:
// what each waits for is mostly syncs, and the device does many as fast as one.
const opensAtATime = 32

func (s *Shard) openPartition(t *task.Task, topic string, id kafka.TopicPartition,
	settings config.TopicConfig) (*partition, error) {
	l, err := s.openLog(t, topic, id, logConfig(s.node, settings))
	if err != nil {
		return nil, err
	}
	h := &partition{Replica: replica.New(topic, l, id, s.node.NodeID), shard: s,
		followed: kafka.NoLeaderEpoch}
	if s.node.Cluster != nil {
		h.ForgetHighWatermark()
		h.Restore(s.watermarks.loaded[id])
	}
	h.rules.Codecs = s.codecs
	h.rules.DecompressedMax, h.rules.AtOnce = batch.DefaultDecompressedMax, true
	h.rules.Partition = fmt.Sprintf("%s-%d", topic, id.Partition)
	h.configure(s.node, settings)
	return h, nil
}

// dropTopic lets go of a deleted topic's partitions.
func (s *Shard) dropTopic(t *task.Task, topic *image.Topic) {
	for i := range topic.Partitions() {
		id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
		if host := s.hosts[id]; host != nil {
			s.drop(t, host)
		}
	}
}

// dropMoved lets go of a topic's partitions that have moved to other brokers: those have all of it.
func (s *Shard) dropMoved(t *task.Task, topic *image.Topic) {
	for i, p := range topic.Partitions() {
		id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
		host := s.hosts[id]
		if host == nil || s.node.Cluster == nil || slices.Contains(p.Replicas, s.node.NodeID) {
			continue
		}
		s.world.Trace.Event("moved away", topic.Name, int64(i), int64(p.LeaderEpoch))
		s.dropped[id] = true
		s.drop(t, host)
	}
}

// drop lets go of a partition, and deletes its log.
func (s *Shard) drop(t *task.Task, host *partition) {
	host.awaitCut(t)
	host.retired = true
	s.removeHost(host.Partition)
	if host.Leads() {
		host.Retire()
		s.leaderEnds(host)
	}
	if err := host.Log.Remove(t); err != nil {
		s.diskFailed(err)
	}
}

// reconfigure applies changed configurations to the partitions concerned.
func (s *Shard) reconfigure(changed []image.Resource) {
	for _, resource := range changed {
		switch resource.Type {
		case record.TopicResource:
			if topic := s.image.Topic(resource.Name); topic != nil {
				s.reconfigureTopic(topic)
			}
		case record.BrokerResource:
			for topic := range s.image.Topics() {
				s.reconfigureTopic(topic)
			}
		}
	}
}

func (s *Shard) reconfigureTopic(topic *image.Topic) {
	settings := s.view(s.image).TopicConfig(topic.Name)
	for i := range topic.Partitions() {
		id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
		if host := s.hosts[id]; host != nil {
			host.configure(s.node, settings)
		}
	}
}

// configure gives a partition its topic's configuration.
func (h *partition) configure(node *config.Node, settings config.TopicConfig) {
	h.Log.SetConfig(logConfig(node, settings))
	h.insyncMin, h.throttled = settings.MinInsyncReplicas, settings.Throttled
	h.compactOnly = settings.CleanupCompact && !settings.CleanupDelete
	h.rules.Compression, h.rules.Level = compressionOf(settings)
	h.rules.TimestampType = batch.CreateTime
	if settings.LogAppendTime {
		h.rules.TimestampType = batch.LogAppendTime
	}
	h.rules.BeforeMaxMs = settings.TimestampBeforeMaxMs
	h.rules.AfterMaxMs = settings.TimestampAfterMaxMs
	h.rules.MaxMessageBytes = settings.MaxMessageBytes
	h.rules.CompactedTopic = settings.CleanupCompact
}

// compressionOf is the topic's compression.type and the level of its codec.
func compressionOf(settings config.TopicConfig) (batch.Compression, int) {
	compression, err := batch.ParseCompression(settings.Compression)
	assert.That(err == nil, "a topic's compression.type was checked when it was set")
	switch settings.Compression {
	case "gzip":
		return compression, settings.GzipLevel
	case "lz4":
		return compression, settings.Lz4Level
	case "zstd":
		return compression, settings.ZstdLevel
	}
	return compression, batch.DefaultLevel
}

// logConfig is what a log has to know of its topic's configuration.
func logConfig(node *config.Node, settings config.TopicConfig) log.Config {
	policy := log.Background
	if node.FlushDurable {
		policy = log.Durable
	}
	return log.Config{
		SegmentBytes:         int64(settings.SegmentBytes),
		SegmentMs:            settings.SegmentMs,
		SegmentJitterMs:      settings.SegmentJitterMs,
		SegmentIndexBytes:    int64(settings.SegmentIndexBytes),
		IndexIntervalBytes:   int64(settings.IndexIntervalBytes),
		RetentionBytes:       settings.RetentionBytes,
		RetentionMs:          settings.RetentionMs,
		Delete:               settings.CleanupDelete,
		Compact:              settings.CleanupCompact,
		Replicated:           node.Cluster != nil,
		DirtyRatioMin:        int64(settings.MinCleanableDirtyRatio),
		DeleteRetentionMs:    settings.DeleteRetentionMs,
		MinCompactionLagMs:   settings.MinCompactionLagMs,
		MaxCompactionLagMs:   settings.MaxCompactionLagMs,
		FileDeleteDelayMs:    settings.FileDeleteDelayMs,
		ProducerExpirationMs: node.ProducerIDExpirationMs,
		FlushPolicy:          policy,
	}
}
