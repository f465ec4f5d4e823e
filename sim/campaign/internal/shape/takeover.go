package shape

import (
	"odradek/core/metadata/config"
	"odradek/sim/chance"
)

// One run in takeoverOneIn starts from a Kafka log directory.
const takeoverOneIn = 14

// drawTakeover decides whether the run starts from a Kafka log directory, and seeds it.
func (s *Shape) drawTakeover(draw chance.Stream) {
	if s.BitRot || s.ModelClients > 0 || !draw.OneIn(takeoverOneIn) {
		return
	}
	s.Takeover = draw.Uint64()
	s.Settings = append(s.Settings, s.takenGroupsSettings()...)
	if s.CleanerSettings == nil {
		s.Settings = append(s.Settings, config.Entry{Name: config.CleanerBackoffMs, Value: "50"})
	}
}

// takenGroupsSettings are settings under which committed offsets outlast clocks that jump.
func (s *Shape) takenGroupsSettings() []config.Entry {
	if s.Groups != nil {
		return nil
	}
	return []config.Entry{{Name: config.OffsetsRetentionMinutes, Value: RetentionMinutesMax},
		{Name: config.OffsetsRetentionCheckIntervalMs, Value: "100"}}
}
