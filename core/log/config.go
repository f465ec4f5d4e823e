package log

import "math"

// FlushPolicy determines when an append counts as flushed.
type FlushPolicy uint8

const (
	// Durable flushes an append when the journal commits it. The append survives a power loss.
	Durable FlushPolicy = 0
	// Background flushes an append when it is in the page cache, at the end of the turn, as in Kafka.
	// The append survives a process crash, but a power loss may truncate the log.
	Background FlushPolicy = 1
)

// Config is the topic configuration that applies to a log. The names follow Kafka's.
type Config struct {
	// SegmentBytes is segment.bytes, the maximum size of a segment.
	SegmentBytes int64
	// SegmentMs is segment.ms. A segment is rolled when a new record's timestamp is this much later
	// than that of its first batch.
	SegmentMs int64
	// SegmentJitterMs is segment.jitter.ms. A random time up to this is subtracted from SegmentMs, so
	// that partitions do not all roll at once.
	SegmentJitterMs int64
	// SegmentIndexBytes is segment.index.bytes. A segment is rolled when an index reaches this size.
	SegmentIndexBytes int64
	// IndexIntervalBytes is index.interval.bytes, the approximate distance between index entries.
	IndexIntervalBytes int64
	// RetentionBytes is retention.bytes; -1 means no limit.
	RetentionBytes int64
	// RetentionMs is retention.ms; -1 means no limit.
	RetentionMs int64
	// Delete is set if cleanup.policy includes delete. Retention applies only then.
	Delete bool
	// Compact is set if cleanup.policy includes compact. A Cleaner then keeps only the latest record
	// of each key.
	Compact bool
	// LogAppendTime is set if the broker assigns the timestamps of the records.
	LogAppendTime bool
	// Tiered is set if old records may be in remote storage only.
	Tiered bool
	// Replicated is set if the partition has other replicas. Compaction then retains the first batch
	// of each leader epoch.
	Replicated bool
	// DirtyRatioMin is min.cleanable.dirty.ratio in millionths. A log is compacted when its dirty
	// ratio exceeds this.
	DirtyRatioMin int64
	// DeleteRetentionMs is delete.retention.ms: how long a tombstone is retained after the first pass
	// that finds it to be the latest record of its key.
	DeleteRetentionMs int64
	// MinCompactionLagMs is min.compaction.lag.ms. A segment with a record younger than this is not
	// compacted.
	MinCompactionLagMs int64
	// MaxCompactionLagMs is max.compaction.lag.ms. A log with a dirty record older than this is
	// compacted regardless of its dirty ratio.
	MaxCompactionLagMs int64
	// FileDeleteDelayMs is file.delete.delay.ms: how long the files of a deleted segment are kept for
	// reads in progress.
	FileDeleteDelayMs int64
	// ProducerExpirationMs is producer.id.expiration.ms.
	ProducerExpirationMs int64
	// FlushPolicy is flush.policy. It is fixed while a log is open.
	FlushPolicy FlushPolicy
}

// DefaultConfig returns Kafka's default topic configuration.
func DefaultConfig() Config {
	return Config{
		SegmentBytes:         1 << 30,
		SegmentMs:            7 * 24 * 3600 * 1000,
		SegmentIndexBytes:    10 << 20,
		IndexIntervalBytes:   4096,
		RetentionBytes:       -1,
		RetentionMs:          7 * 24 * 3600 * 1000,
		Delete:               true,
		DirtyRatioMin:        500_000,
		DeleteRetentionMs:    24 * 3600 * 1000,
		MaxCompactionLagMs:   math.MaxInt64,
		FileDeleteDelayMs:    60_000,
		ProducerExpirationMs: 24 * 3600 * 1000,
	}
}

// rollMs returns the age at which a segment is rolled. A compacted log rolls early enough to meet
// max.compaction.lag.ms. Source: KIP-354.
func (c *Config) rollMs() int64 {
	if c.Compact && c.MaxCompactionLagMs > 0 {
		return min(c.SegmentMs, c.MaxCompactionLagMs)
	}
	return c.SegmentMs
}
