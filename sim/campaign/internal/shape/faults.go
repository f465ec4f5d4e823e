package shape

import (
	"slices"

	"odradek/sim/chance"
	"odradek/sim/disk"
	"odradek/sim/fault"
)

// Disable removes the parts of a finished shape that need one of the given kinds of faults.
func (s *Shape) Disable(kinds fault.Set) {
	s.Disabled = kinds
	if kinds.Has(fault.DiskBitRot) || s.Workload == LostWrites || s.Workload == Healing {
		s.NoBitFlips = true
		s.BitRot = false
		s.BitRotAtRest = 0
		s.LosesJournal = false
	}
	if kinds.Has(fault.NodePowerLoss) {
		s.PowerLossAfterStop = false
	}
	if kinds.Has(s.Shutdown.Fault()) {
		s.Shutdown = CleanShutdown
		s.PowerLossAfterStop = false
		s.LosesJournal = false
	}
	if kinds.Has(fault.NodeTerminate) {
		s.Traits.UnregistersBrokers = false
		s.Takeover = 0 // the directory is installed after a clean shutdown
	}
}

// Allows reports whether scenarios may inject all of the given kinds. Swarm testing does not affect
// this.
func (s *Shape) Allows(kinds ...fault.Kind) bool {
	return !slices.ContainsFunc(kinds, s.Disabled.Has)
}

// Faults returns the allowed faults that apply to this shape.
func (s *Shape) Faults(allowed fault.Set) fault.Set {
	allowed = s.Durability.faults(allowed)
	if s.Workload != LostWrites {
		allowed = allowed.Without(fault.DiskLostWrite, fault.DiskMisdirectedWrite)
	}
	if s.BackgroundFlush {
		allowed = allowed.Without(fault.NodePowerLoss, fault.NodeOutage, fault.NodeCrashInIO,
			fault.NodeCrashInRecovery, fault.NodeCrashAtPlace, fault.NodeChase, fault.DiskSyncError,
			fault.DiskWritebackError, fault.DiskThroughError, fault.DiskSyncDirError,
			fault.DiskStartError, fault.DiskErrorAtPlace, fault.NodeLostAtWrite, fault.NodeCrashAtObject)
	}
	if s.Nodes < 2 {
		allowed = allowed.Without(fault.NetworkPartition, fault.NodeRollingRestart, fault.NetworkHold)
	}
	if s.BitRot {
		return allowed
	}
	if s.ModelClients > 0 {
		allowed = modelFaults(allowed).Without(fault.DiskDirectoryError, fault.DiskStartError,
			fault.DiskErrorAtPlace)
	}
	return allowed.Without(fault.DiskBitRot)
}

// modelFaults selects the faults that the model supports. It does not model offline partitions.
func modelFaults(allowed fault.Set) fault.Set {
	return allowed.Without(fault.DiskSyncError, fault.DiskWritebackError, fault.DiskSyncDirError,
		fault.DiskThroughError, fault.DiskReadError, fault.DiskReadErrorLatent, fault.DiskWriteError,
		fault.DiskFull, fault.DiskLostReserve, fault.DiskBitRot, fault.NodeNoDescriptors,
		fault.DiskNoInodes)
}

// One single-node run in transitionsOneIn may have faults after state transitions.
const transitionsOneIn = 4

// LimitTransitions removes fault.NodeAfterTransition from most single-node runs, and from Failover,
// which scripts its own faults.
func (s *Shape) LimitTransitions(allowed fault.Set) fault.Set {
	draw := chance.New(s.Seed, "transitions")
	if s.Workload == Failover ||
		s.Nodes < 2 && s.Workload != Disks && s.Variant == "" && !draw.OneIn(transitionsOneIn) {
		return allowed.Without(fault.NodeAfterTransition)
	}
	return allowed
}

// One cluster run in unpacedOneIn keeps injecting faults even while writes stall. See IsPaced.
const unpacedOneIn = 8

// IsPaced reports whether faults are suspended while writes stall.
func (s *Shape) IsPaced() bool {
	if s.Workload == Healing {
		return true
	}
	draw := chance.New(s.Seed, "paced")
	return s.Nodes > 1 && s.Workload != Failover && !draw.OneIn(unpacedOneIn)
}

// filesOf lists the kinds of files relevant to each focused workload.
var filesOf = map[string][]string{
	Transactions: {TransactionIndex, "producer snapshot", "segment", "compacted segment",
		"journal"},
	Replication: {QuorumState, "epoch checkpoint", MetadataSnapshot},
	Failover:    {"epoch checkpoint"},
}

// CrashPoints returns the crash points that are reachable and relevant to the workload.
func (s *Shape) CrashPoints() []disk.Place {
	return slices.DeleteFunc(AllCrashPoints(), func(p disk.Place) bool {
		if p == (disk.Place{Verb: disk.Truncate, File: CompactedIndex}) {
			// skip: rarely reached, and recovery is the same as after a crash while writing the index
			return true
		}
		if p.File == OffloadMarker || p.File == RemoteCache {
			return s.Tiering == nil
		}
		if files := filesOf[s.Workload]; files != nil {
			return !slices.Contains(files, p.File)
		}
		if slices.Contains([]string{QuorumState, BrokerEpochFile,
			WatermarksFile, ScrubFile}, p.File) {
			return s.Nodes == 1
		}
		return s.Takeover == 0 && !s.HasFollower &&
			(p.File == TransactionIndex && s.TxnProducers == 0 ||
				p.File == DeletedByKafka)
	})
}
