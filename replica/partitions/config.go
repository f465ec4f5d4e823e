package partitions

import (
	"odradek/controller"
	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// Reconfigure applies config changes to the affected partitions.
func (tbl *Table) Reconfigure(t *task.Task, changed []image.Resource) {
	defer tbl.noteExpiration()
	for _, resource := range changed {
		switch resource.Type {
		case record.TopicResource:
			if topic := tbl.Image.Topic(resource.Name); topic != nil {
				tbl.reconfigureTopic(t, topic)
			}
		case record.BrokerResource:
			for topic := range tbl.Image.Topics() {
				tbl.reconfigureTopic(t, topic)
			}
			return // this covers the remaining changes
		}
	}
}

func (tbl *Table) reconfigureTopic(t *task.Task, topic *image.Topic) {
	t.Pace(changeWork)
	settings := controller.ViewOf(tbl.Context).TopicConfig(topic.Name)
	for i := range topic.Partitions() {
		id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
		if hosted := tbl.byID[id]; hosted != nil {
			tbl.paceChange(t)
			hosted.configure(tbl.Node, settings)
			hosted.Log.DropOffloaded()
			hosted.AlignLogStart()
		}
	}
}

// configure applies the topic's configuration to the partition.
func (h *Hosted) configure(node *config.Node, settings config.TopicConfig) {
	h.Log.SetConfig(logConfig(node, settings))
	h.minISR, h.Throttled = settings.MinInsyncReplicas, settings.Throttled
	h.minCompactionLagMs = settings.MinCompactionLagMs
	h.CompactOnly = settings.CleanupCompact && !settings.CleanupDelete
	h.SegmentBytes = settings.SegmentBytes
	h.Remote, h.Retention = settings.Remote, log.Retention{Ms: -1, Bytes: -1}
	if settings.CleanupDelete {
		h.Retention = log.Retention{Ms: settings.RetentionMs, Bytes: settings.RetentionBytes}
	}
	h.Rules.Compression, h.Rules.Level = compressionOf(settings)
	h.Rules.TimestampType = batch.CreateTime
	if settings.LogAppendTime {
		h.Rules.TimestampType = batch.LogAppendTime
	}
	h.Rules.BeforeMaxMs = settings.TimestampBeforeMaxMs
	h.Rules.AfterMaxMs = settings.TimestampAfterMaxMs
	h.Rules.MaxMessageBytes = settings.MaxMessageBytes
	h.Rules.RecordBytesMax = settings.MaxDecompressedMessageBytes
	h.Rules.CompactedTopic = settings.CleanupCompact
	// A coordinator must be able to decode every record of its topic.
	h.Rules.HeaderOnly = settings.ValidateHeaderOnly && !controller.IsInternal(h.Topic)
}

// compressionOf returns the topic's compression.type and the level of its codec.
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

// logConfig converts a topic config to a log config.
func logConfig(node *config.Node, settings config.TopicConfig) log.Config {
	policy := log.Background
	if node.FlushDurable {
		policy = log.Durable
	}
	return log.Config{
		SegmentBytes:         int64(settings.SegmentBytes),
		SegmentMs:            settings.SegmentMs,
		LogAppendTime:        settings.LogAppendTime,
		SegmentJitterMs:      settings.SegmentJitterMs,
		SegmentIndexBytes:    int64(settings.SegmentIndexBytes),
		IndexIntervalBytes:   int64(settings.IndexIntervalBytes),
		RetentionBytes:       settings.RetentionBytes,
		RetentionMs:          settings.RetentionMs,
		Delete:               settings.CleanupDelete,
		Compact:              settings.CleanupCompact,
		Tiered:               settings.Remote.Enabled,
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
