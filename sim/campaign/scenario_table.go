package campaign

import (
	"odradek/core/metadata/config"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/scenarios"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/campaign/internal/storage"
	"odradek/sim/fault"
)

// scenarioTable lists the scenarios. Their order does not affect any run.
func scenarioTable() []Scenario {
	type kinds = []fault.Kind
	// alone adapts a scenario that needs nothing but the harness.
	alone := func(play func(*harness.Run)) func(*Run) { return func(r *Run) { play(r.harness) } }
	replication, tiered := []string{Replication}, []string{Tiered}
	return []Scenario{{
		Name: "failover", Summary: "Leaders change at critical moments.",
		NodesMin: 3, workload: Failover, anySettings: true,
		play: func(r *Run) { scenarios.FailOver(r.harness, r.checker) },
	}, {
		Name: "tombstone-expiry", Summary: "Tombstones expire while a replica is behind.",
		NodesMin: 3, workload: Failover, needs: (*shape.Shape).RacesExpiry,
		faults: kinds{fault.NodeKill, fault.NodePause, fault.LinkPartition, fault.NetworkSlowLink,
			fault.DiskBitRot},
		play: func(r *Run) { scenarios.RaceTombstoneExpiry(r.harness, r.checker) },
	}, {
		Name: "unclean-election", Summary: "A replica outside the ISR becomes the leader.",
		NodesMin: 3, also: replication,
		faults: kinds{fault.LinkPartition, fault.NodeKill, fault.NodeTerminate},
		play:   alone(scenarios.ElectUncleanly),
	}, {
		Name: "saturated-link", Summary: "A follower catches up over a slow link.",
		NodesMin: 3, also: replication, needs: (*shape.Shape).HasDefaultTimeouts,
		faults: kinds{fault.NetworkSlowLink, fault.NodeKill},
		play:   alone(scenarios.SaturateLink),
	}, {
		Name: "overload", Summary: "Disks and CPUs are saturated, and no leader may change.",
		NodesMin: 3, also: replication, needs: (*shape.Shape).HasDefaultTimeouts,
		faults: kinds{fault.DiskSlowOperation, fault.NodeShardStall, fault.NodePause},
		play:   alone(scenarios.Overload),
	}, {
		Name: "changed-addresses", Summary: "A node takes the address of another.",
		NodesMin: 3, also: replication,
		faults: kinds{fault.LinkPartitionOneWay, fault.NodeKill},
		play:   alone(scenarios.ChangeAddresses),
	}, {
		Name: "misconfigured-node", Summary: "A node starts with wrong settings, and must refuse.",
		NodesMin: 2, also: replication,
		faults: kinds{fault.NodeKill, fault.DiskBitRot},
		play:   alone(scenarios.StartMisconfigured),
	}, {
		Name: "isolated-voter", Summary: "A voter is partitioned from all other nodes.",
		NodesMin: 2, also: replication,
		faults: kinds{fault.NetworkPartition},
		play:   alone(scenarios.IsolateVoter),
	}, {
		Name: "vote-crash", Summary: "A voter crashes as it votes, and then loses power.",
		NodesMin: 3, also: replication, anySettings: true,
		needs:  func(s *shape.Shape) bool { return len(s.Roles.Voters) >= 3 },
		faults: kinds{fault.NodeKill, fault.NodePowerLoss},
		play:   func(r *Run) { scenarios.CrashInVote(r.harness, r.checker) },
	}, {
		Name: "snapshot-crash", Summary: "A voter crashes while it installs a metadata snapshot.",
		NodesMin: 3, workload: Replication, needs: scenarios.SnapshotsOften,
		faults: kinds{fault.NetworkPartition, fault.NodeKill, fault.NodePowerLoss},
		play:   alone(scenarios.CrashInSnapshotInstall),
	}, {
		Name: "lost-disk", Summary: "A node loses some partitions or its whole disk.",
		NodesMin: 2, also: []string{Replication, Transactions, Queues, Tiered},
		faults: kinds{fault.NodeKill, fault.DiskBitRot, fault.NetworkPartition, fault.LinkPartition,
			fault.NetworkSlowLink},
		play: func(r *Run) { scenarios.LoseDisk(r.harness, r.checker) },
	}, {
		Name: "old-disk", Summary: "A node restarts from an old copy of its disk.",
		NodesMin: 2, also: replication, anySettings: true,
		needs:  func(s *shape.Shape) bool { return s.Workload != Disks },
		faults: kinds{fault.NodeKill, fault.DiskBitRot},
		start:  func(r *Run) { r.oldDisk.Copy(r.harness) },
		play:   func(r *Run) { r.oldDisk.Restore(r.checker) },
	}, {
		Name: "missing-disks", Summary: "Nodes start on empty mount points, and get their disks later.",
		NodesMin: 2, also: []string{Replication, Disks},
		faults: kinds{fault.NetworkPartition, fault.NodeKill, fault.DiskBitRot},
		play:   alone(scenarios.BootWithoutDisks),
	}, {
		Name: "removed-files", Summary: "A running node's files are removed, emptied or unmounted.",
		also: replication, needs: func(s *shape.Shape) bool { return s.Workload != Disks },
		faults: kinds{fault.DiskBitRot},
		play:   alone(scenarios.RemoveOpenFiles),
	}, {
		Name: "failed-directory", Summary: "One of several disks fails, fills, hangs or is drained.",
		workload: Disks,
		faults:   kinds{fault.NodeTerminate},
		play:     func(r *Run) { r.disks.RunScripts() },
	}, {
		Name: "impaired-disk", Summary: "A disk stalls, fills or slows, and its node hands over.",
		NodesMin: 3, also: []string{Replication, Disks},
		faults: kinds{fault.DiskStall, fault.DiskFull, fault.NodeShardStall, fault.DiskSlowOperation},
		play:   alone(scenarios.ImpairDisk),
	}, {
		Name: "full-leader", Summary: "A node with a full disk gives up its leaderships.",
		NodesMin: 3, also: replication,
		faults: kinds{fault.DiskFull},
		play:   alone(scenarios.FillLeaderDisk),
	}, {
		Name: "full-disk", Summary: "Topics are created and deleted on a full disk.",
		NodesMax: 1, needs: func(s *shape.Shape) bool { return !s.Traits.DeletionDisabled },
		faults: kinds{fault.DiskFull},
		play:   alone(scenarios.FillDisk),
	}, {
		Name: "corrupt-batches", Summary: "Replicas repair corrupt batches from each other.",
		NodesMin: 2, also: replication, anySettings: true,
		needs:  func(s *shape.Shape) bool { return s.ClusterRot() != shape.NoRot },
		faults: kinds{fault.DiskBitRot},
		play:   func(r *Run) { r.bitRot.CorruptReplicas() },
	}, {
		Name: "last-copy", Summary: "The only intact copy of a batch is on a replica that is away.",
		NodesMin: 2, also: replication,
		needs:  func(s *shape.Shape) bool { return s.ClusterRot() != shape.NoRot },
		faults: kinds{fault.DiskBitRot, fault.NodeKill, fault.NodeTerminate},
		play:   func(r *Run) { r.bitRot.KeepLastCopy() },
	}, {
		Name: "corrupt-node-files", Summary: "A node's metadata log or state files are corrupt.",
		NodesMin: 2, also: []string{Replication, Disks}, anySettings: true,
		needs:  (*shape.Shape).RotsNodeFiles,
		faults: storage.NodeFileFaults(),
		play:   func(r *Run) { r.nodeRot.CorruptVictim(r.checker) },
	}, {
		Name: "corrupt-indexes", Summary: "Indexes, snapshots and journals are corrupt on all replicas.",
		also: []string{Transactions}, anySettings: true, needs: (*shape.Shape).RotsFiles,
		faults: kinds{fault.DiskBitRot, fault.NodeKill, fault.NodeTerminate},
		stage:  idle,
		play:   func(r *Run) { r.fileRot.CorruptReplicas(r.scanner.Scan) },
	}, {
		Name: "damaged-files", Summary: "A single node's files are truncated, removed or edited.",
		NodesMax: 1, anySettings: true, needs: (*shape.Shape).IsMixed,
		faults: kinds{fault.DiskBitRot, fault.NodeKill, fault.NodeTerminate},
		stage:  idle,
		play:   alone(storage.CorruptFiles),
	}, {
		Name: "kafka-indexes", Summary: "The transaction indexes of Apache Kafka's logs are corrupt.",
		NodesMax: 1, needs: func(s *shape.Shape) bool { return s.Takeover != 0 },
		faults: kinds{fault.DiskBitRot, fault.NodeKill, fault.NodeTerminate},
		stage:  idle,
		play:   func(r *Run) { r.takeover.CorruptTransactionIndexes(r.scanner) },
	}, {
		Name: "external-append", Summary: "Another program appends to a stopped node's segment.",
		NodesMax: 1, anySettings: true, needs: storage.SuitsExternalAppend,
		faults: kinds{fault.DiskBitRot, fault.NodeTerminate},
		stage:  idle,
		play:   func(r *Run) { storage.AppendExternally(r.harness, r.scanner) },
	}, {
		Name: "shutdown-crash", Summary: "Nodes crash during a clean shutdown.",
		also: []string{IOErrors, CrashImages}, anySettings: true,
		faults: kinds{fault.NodeTerminate},
		forces: kinds{fault.NodeCrashAtPlace},
		stage:  idle,
		play:   alone(scenarios.CrashInShutdown),
	}, {
		Name: "failed-startups", Summary: "Disks fail during startups and shutdowns.",
		also: []string{IOErrors, Disks}, anySettings: true,
		faults: kinds{fault.NodeKill, fault.NodeTerminate},
		forces: kinds{fault.DiskStartError, fault.DiskErrorAtPlace},
		stage:  idle,
		play:   alone(scenarios.FailStartups),
	}, {
		Name: "wide-topic", Summary: "A topic has more segments than a shard may keep open.",
		needs: scenarios.SuitsWideTopic,
		play:  alone(scenarios.UseWideTopic),
	}, {
		Name: "wrong-clock", Summary: "A clock jumps or drifts, and no record may expire early.",
		needs:  scenarios.SuitsWrongClock,
		faults: kinds{fault.NodeClockJump, fault.NodeKill},
		play:   alone(scenarios.MissetClock),
	}, {
		Name: "timeliness", Summary: "On idle brokers, polls and settings take effect on time.",
		needs:  scenarios.SuitsTimeliness,
		faults: kinds{fault.NodeClockJump, fault.NodeKill, fault.NodeTerminate},
		stage:  last,
		play:   alone(scenarios.CheckTimeliness),
	}, {
		Name: "idle-client", Summary: "Idle connections and fetch sessions expire.",
		NodesMax: 1, anySettings: true,
		// Uploads and a fast scrub would make 15 idle minutes expensive.
		needs: func(s *shape.Shape) bool {
			return s.IsMixed() && s.Tiering == nil && !s.RotsFiles() &&
				s.IsShort(config.FetchSessionCacheSlots)
		},
		stage: last,
		play:  func(r *Run) { r.scanner.CheckIdleTimeouts() },
	}, {
		Name: "group-upgrade", Summary: "A classic group is upgraded, and reloaded with a read error.",
		NodesMax: 1, also: []string{IOErrors},
		needs:  func(s *shape.Shape) bool { return s.Groups != nil && !s.RandomSettings },
		faults: kinds{fault.NodeKill},
		forces: kinds{fault.DiskErrorAtPlace},
		stage:  last,
		play:   alone(scenarios.UpgradeGroup),
	}, {
		Name: "damaged-bucket", Summary: "Objects in the bucket are damaged or removed.",
		also: tiered, needs: scenarios.SuitsBucket,
		faults: kinds{fault.ObjectsBadRead},
		play:   alone(scenarios.CorruptBucket),
	}, {
		Name: "isolated-bucket", Summary: "A leader cannot reach the bucket.",
		also: tiered, needs: scenarios.SuitsBucket,
		faults: kinds{fault.ObjectsOutage, fault.NodeTerminate},
		play:   alone(scenarios.IsolateBucket),
	}, {
		Name: "tiered-election", Summary: "An unclean leader's log diverges from the bucket.",
		NodesMin: 3, also: tiered, needs: scenarios.SuitsBucket,
		faults: kinds{fault.ObjectsOutage, fault.LinkPartition, fault.NodeKill, fault.NodeTerminate},
		play:   alone(scenarios.ElectOverBucket),
	}, {
		Name: "paused-uploads", Summary: "An operator pauses and resumes a topic's uploads.",
		also: tiered, needs: scenarios.SuitsBucket,
		play: alone(scenarios.PauseUploads),
	}, {
		Name: "loss-window", Summary: "A slow topic reaches the bucket within its loss window.",
		also: tiered, needs: scenarios.SuitsTrickle,
		play: alone(scenarios.Trickle),
	}}
}
