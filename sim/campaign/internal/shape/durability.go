package shape

import (
	"odradek/core/metadata/config"
	"odradek/sim/chance"
	"odradek/sim/fault"
)

// With flush.policy=background a cluster loses no committed record as long as one member of each
// partition's ISR or ELR keeps its log (KIP-966). The simulator tests exactly that limit: a power
// loss drops a node's page cache unless the node is the last running ISR or ELR member of a
// partition. The node cannot detect whether its page cache was dropped. No check is relaxed for
// these runs.

// Durability is how a cluster run protects its records.
type Durability struct {
	// BackgroundFlush is set if all nodes have flush.policy=background.
	BackgroundFlush bool
	// SoleCopies is set if min.insync.replicas is 1, or unset and so 1 for two replicas. Otherwise it
	// is 2, unless it is fixed.
	SoleCopies bool
}

// drawDurability adds the settings of a cluster run.
func (s *Shape) drawDurability() {
	draw := chance.New(s.Seed, "durability")
	s.Durability = Durability{BackgroundFlush: draw.OneIn(5), SoleCopies: draw.OneIn(5)}
	if s.Workload == LostWrites { // every committed record needs a durable copy on an intact disk
		s.Durability = Durability{}
	}
	s.Durability.BackgroundFlush = s.flushesInBackground(s.Durability.BackgroundFlush)
	if minISR := s.FixedMinISR(); minISR > 0 {
		s.Durability.SoleCopies = minISR == 1
	}
	if s.Durability.BackgroundFlush {
		s.Settings = append(s.Settings, Entry(config.FlushPolicy, config.FlushBackground))
	}
	if !s.Durability.SoleCopies {
		s.Settings = append(s.Settings, Entry(config.MinInsyncReplicas, "2"))
	} else if draw.OneIn(2) {
		s.Settings = append(s.Settings, Entry(config.MinInsyncReplicas, "1"))
	}
}

// String returns a suffix for the shape's description.
func (d Durability) String() (text string) {
	if d.BackgroundFlush {
		text += "; flush.policy=background"
	}
	if d.SoleCopies {
		text += "; min.insync.replicas is 1 or unset"
	}
	return text
}

// faults returns the allowed faults that suit d. With BackgroundFlush it removes the disk errors
// that discard dirty pages, because those pages may hold the last copy of a record.
func (d Durability) faults(allowed fault.Set) fault.Set {
	if !d.BackgroundFlush {
		return allowed
	}
	return allowed.Without(fault.DiskSyncError, fault.DiskWritebackError, fault.DiskStartError,
		fault.DiskErrorAtPlace)
}
