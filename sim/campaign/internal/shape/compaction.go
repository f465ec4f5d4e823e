package shape

import (
	"fmt"
	"time"

	"odradek/core/metadata/config"
	"odradek/sim/chance"
)

// One run in compactedOneIn has compacted topics.
const compactedOneIn = 3

// Forever is a delete.retention.ms that outlasts all clock jumps.
const Forever = "9223372036854775807"

// drawCompaction chooses the compacted topics, with small segments. Runs that may lose records get
// no compacted topics, because the check for lost records looks for offset gaps, which compaction
// also creates.
func (s *Shape) drawCompaction(draw *chance.Stream) (topics []Topic) {
	if !draw.OneIn(s.Odds(compactedOneIn)) || s.MayLoseRecords() {
		return nil
	}
	s.Compacts = true
	if draw.OneIn(3) {
		// The cleaner's offset map holds only a few keys, so compacting a log takes several passes.
		s.Settings = append(s.Settings, Entry(config.CleanerDedupeBufferSize, 1048577),
			Entry(config.CleanerLoadFactor, "0.0002"))
	}
	for i := range 1 + draw.Below(2) {
		topics = append(topics, s.drawCompacted(draw, fmt.Sprintf("compacted-%d", i)))
	}
	return topics
}

func (s *Shape) drawCompacted(draw *chance.Stream, name string) Topic {
	t := Topic{Name: name, Partitions: 1 + int32(draw.Below(3)), Compacted: true}
	add := func(name, value string) {
		t.Settings = append(t.Settings, Entry(name, value))
	}
	add(config.CleanupPolicy, config.CleanupCompact)
	add(config.RetentionMs, "-1")
	if draw.OneIn(4) {
		t.Retention = true
		t.Settings = DrawOwnLifetimes(draw, config.RetentionBytes, config.RetentionMs)
		add(config.CleanupPolicy, config.CleanupCompact+","+config.CleanupDelete)
	}
	add("index.interval.bytes", fmt.Sprint(draw.Below(512)))
	add(config.SegmentIndexBytes, fmt.Sprint(16<<draw.Below(5)))
	add(config.MinCleanableDirtyRatio, []string{"0.0", "0.1", "0.5"}[draw.Below(3)])
	t.Settings = append(t.Settings, DrawOwnLifetimes(draw, config.SegmentMs, config.DeleteRetentionMs,
		config.MinCompactionLagMs, config.MaxCompactionLagMs)...)
	if draw.OneIn(4) {
		add(config.CompressionType, codecName(draw))
	}
	return t
}

// ExpiryBackoff is log.cleaner.backoff.ms in runs with the tombstone expiry scenario. The scenario
// also paces its segment rolls by it.
const ExpiryBackoff = 50 * time.Millisecond

// RacesExpiry reports whether the run can have the tombstone expiry scenario.
func (s *Shape) RacesExpiry() bool {
	draw := chance.New(s.Seed, "races expiry")
	return s.Workload == Failover && s.Nodes >= 3 && draw.OneIn(2)
}

// prepareExpiry makes the cleaner run often if the run can have the tombstone expiry scenario.
func (s *Shape) prepareExpiry() {
	if !s.RacesExpiry() {
		return
	}
	s.Settings = append(s.Settings, Entry(config.CleanerBackoffMs, ExpiryBackoff.Milliseconds()))
}
