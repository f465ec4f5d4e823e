package offset

import "odradek/core/kafka"

// Settings holds the broker settings for committed offsets, named as in Kafka.
type Settings struct {
	// OffsetMetadataMaxBytes limits an offset's metadata, in UTF-16 code units
	// (offset.metadata.max.bytes).
	OffsetMetadataMaxBytes int32
	// OffsetsRetentionMinutes is how long the offsets of a group that has become empty
	// are kept (offsets.retention.minutes).
	OffsetsRetentionMinutes int32
}

// DefaultSettings returns Kafka's defaults.
func DefaultSettings() Settings { //sim:unreached only tests use the defaults
	return Settings{OffsetMetadataMaxBytes: 4096, OffsetsRetentionMinutes: 7 * 24 * 60}
}

// retentionMillis returns the retention in milliseconds. It does not use time.Duration, which
// overflows at 292 years, because brokers are often configured with the maximum int32 in minutes.
func (s Settings) retentionMillis() kafka.Timestamp {
	return kafka.Timestamp(s.OffsetsRetentionMinutes) * 60_000
}
