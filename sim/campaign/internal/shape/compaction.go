package shape

import (
	"fmt"
	"slices"
	"time"

	"odradek/core/metadata/config"
	"odradek/sim/chance"
)

// One run in compactedOneIn has compacted topics.
const compactedOneIn = 3

// Forever is a delete.retention.ms that outlasts all clock jumps.
const Forever = "9223372036854775807"

// drawCompaction chooses the compacted topics, with small segments and a frequent cleaner. Runs
// that may lose records get no compacted topics, because the check for lost records looks for
// offset gaps, which compaction also creates.
func (s *Shape) drawCompaction(draw *chance.Stream) (topics []Topic) {
	if !draw.OneIn(s.Odds(compactedOneIn)) || s.MayLoseRecords() {
		return nil
	}
	s.KeepsTombstones = draw.OneIn(2)
	add := func(name, value string) {
		s.CleanerSettings = append(s.CleanerSettings, config.Entry{Name: name, Value: value})
	}
	add(config.CleanerBackoffMs, fmt.Sprint(20+draw.Below(200)))
	if draw.OneIn(3) {
		add(config.CleanerIOBytesPerSecond, fmt.Sprint(50_000+draw.Below(500_000)))
	}
	if draw.OneIn(3) {
		// The cleaner's offset map holds only a few keys, so compacting a log takes several passes.
		add(config.CleanerDedupeBufferSize, "1048577")
		add(config.CleanerLoadFactor, "0.0002")
	}
	for i := range 1 + draw.Below(2) {
		topics = append(topics, s.drawCompacted(draw, fmt.Sprintf("compacted-%d", i)))
	}
	return topics
}

func (s *Shape) drawCompacted(draw *chance.Stream, name string) Topic {
	t := Topic{Name: name, Partitions: 1 + int32(draw.Below(3)), Compacted: true}
	add := func(name, value string) {
		t.Settings = append(t.Settings, config.Entry{Name: name, Value: value})
	}
	add(config.CleanupPolicy, config.CleanupCompact)
	add(config.RetentionMs, "-1")
	if draw.OneIn(4) {
		t.Retention = true
		t.Settings = t.Settings[:0]
		add(config.CleanupPolicy, config.CleanupCompact+","+config.CleanupDelete)
		add(config.RetentionBytes, fmt.Sprint(4000<<draw.Below(8)))
		add(config.RetentionMs, fmt.Sprint(2000+draw.Below(20_000)))
	}
	add("index.interval.bytes", fmt.Sprint(draw.Below(512)))
	add(config.SegmentIndexBytes, fmt.Sprint(16<<draw.Below(5)))
	if draw.OneIn(2) {
		add(config.SegmentMs, fmt.Sprint(100+draw.Below(1000)))
	}
	add(config.MinCleanableDirtyRatio, []string{"0.0", "0.1", "0.5"}[draw.Below(3)])
	if s.KeepsTombstones {
		add(config.DeleteRetentionMs, Forever)
	} else {
		add(config.DeleteRetentionMs, []string{"0", "100", "2000"}[draw.Below(3)])
	}
	if draw.OneIn(4) {
		add(config.MaxCompactionLagMs, fmt.Sprint(200+draw.Below(2000)))
	} else if draw.OneIn(4) {
		add(config.MinCompactionLagMs, fmt.Sprint(100+draw.Below(500)))
	}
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
	isBackoff := func(e config.Entry) bool { return e.Name == config.CleanerBackoffMs }
	s.Settings = append(slices.DeleteFunc(s.Settings, isBackoff),
		config.Entry{Name: config.CleanerBackoffMs, Value: fmt.Sprint(ExpiryBackoff.Milliseconds())})
}
