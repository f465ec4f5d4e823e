package shape

import (
	"math"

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
	// The directory's old commits must survive clock jumps.
	s.Settings = append(s.Settings, Entry(config.OffsetsRetentionMinutes, math.MaxInt32))
}

// TakeoverProducersMin is the first producer ID in a directory of Apache Kafka. It is above any
// that the run's cluster assigns.
const TakeoverProducersMin = 1 << 40
