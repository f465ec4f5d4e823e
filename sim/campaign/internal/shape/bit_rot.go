package shape

import (
	"odradek/core/metadata/config"
	"odradek/sim/chance"
)

// Rot is the kind of bit rot in a cluster run.
type Rot int

// The kinds of bit rot.
const (
	NoRot Rot = iota
	// RotScrubbed runs have a fast background scrub, which verifies stored data. RotUnscrubbed runs
	// have none, so only replication finds the flipped bits.
	RotScrubbed
	RotUnscrubbed
)

// ClusterRot returns the kind of bit rot that a cluster run has.
func (s *Shape) ClusterRot() Rot {
	if s.Nodes < 2 || s.Workload == Failover || s.NoBitFlips {
		return NoRot
	}
	draw := chance.New(s.Seed, "cluster bit rot")
	return [8]Rot{RotScrubbed, RotScrubbed, RotUnscrubbed}[draw.Below(8)]
}

// scrubSettings returns the settings of the scrub, the background task that verifies stored data.
// Some runs make it fast, and most single-node runs disable it.
func (s *Shape) scrubSettings() []config.Entry {
	draw := chance.New(s.Seed, "scrub")
	switch {
	case s.ClusterRot() == RotScrubbed, s.RotsFiles(), s.Workload == LostWrites,
		s.Nodes == 1 && s.ModelClients == 0 && (s.BitRot && draw.OneIn(2) || draw.OneIn(32)):
		return []config.Entry{{Name: config.ScrubBytesPerSecond, Value: "1000000000"},
			{Name: config.ScrubIntervalMs, Value: "1000"}}
	case s.Nodes == 1 || s.ClusterRot() == RotUnscrubbed:
		return []config.Entry{{Name: config.ScrubBytesPerSecond, Value: "0"}}
	}
	return nil
}
