package shape

import (
	"odradek/core/metadata/config"
	"odradek/sim/chance"
)

// takeoverOneIn is in how many runs that is so.
const takeoverOneIn = 14

// drawTakeover draws whether Kafka has had the directory, and how it has left it.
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
