package shape

import (
	"odradek/core/metadata/config"
	"odradek/sim/chance"
)

// One run in takeoverOneIn starts from a Kafka log directory.
const takeoverOneIn = 14

// drawTakeover decides whether the run starts from a Kafka log directory, and seeds it.
func (s *Shape) drawTakeover(draw chance.Stream) {
	if s.BitRot || s.ModelClients > 0 || s.Variant == Tiered ||
		!draw.OneIn(s.Odds(takeoverOneIn)) {
		return
	}
	s.Takeover = draw.Uint64()
	s.Settings = append(s.Settings, s.takeoverGroupSettings()...)
	if s.CleanerSettings == nil {
		s.Settings = append(s.Settings, config.Entry{Name: config.CleanerBackoffMs, Value: "50"})
	}
}

// takeoverGroupSettings returns settings under which committed offsets survive clock jumps.
func (s *Shape) takeoverGroupSettings() []config.Entry {
	if s.Groups != nil {
		return nil
	}
	return []config.Entry{{Name: config.OffsetsRetentionMinutes, Value: RetentionMinutesMax},
		{Name: config.OffsetsRetentionCheckIntervalMs, Value: "100"}}
}

// TakeoverProducersMin is the first producer ID in a directory of Apache Kafka. It is above any
// that the run's cluster assigns.
const TakeoverProducersMin = 1 << 40
