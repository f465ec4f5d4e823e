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

// RotsNodeFiles reports whether the run corrupts one node's files outside its partitions.
func (s *Shape) RotsNodeFiles() bool {
	hasCopies := s.Nodes > 1 || s.Workload == Disks
	draw := chance.New(s.Seed, "rots node files")
	return hasCopies && !s.NoBitFlips && !s.BitRot && s.Workload != Failover && draw.OneIn(4)
}
