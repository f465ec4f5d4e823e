package shape

import "odradek/sim/chance"

// RotsFiles reports whether the run corrupts journals and the partition files other than segments.
// Such a run speeds up the scrub, the background task that verifies stored data.
func (s *Shape) RotsFiles() bool {
	if s.NoBitFlips || s.BitRot || s.ClusterRot() == RotUnscrubbed || s.Workload == Failover ||
		s.ModelClients > 0 || s.MayLoseRecords() {
		return false
	}
	draw := chance.New(s.Seed, "file rot")
	return draw.OneIn(4)
}
