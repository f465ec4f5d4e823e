package campaign

import (
	"time"

	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/checks"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/requests"
	"odradek/sim/campaign/internal/scenarios"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/campaign/internal/storage"
	"odradek/sim/fault"
)

// recoveryMax is how long a broker may take to open partitions once disk space is available. The
// broker retries opening them at least once a second.
const recoveryMax = 2 * time.Second

// idleTime is how long an idle broker gets to finish its housekeeping.
const idleTime = 3 * time.Second

// execute runs all phases, from the creation of the first topic to the verdict.
func (r *Run) execute() *Result {
	defer r.harness.Release()
	if r.harness.Shape.Variant == shape.Requests {
		requests.Run(r.harness)
		return r.conclude()
	}
	r.setup()
	if r.healing != nil {
		r.runHealing()
		return r.conclude()
	}
	if !r.harness.Healed {
		r.injectFaults()
	}
	r.drainClients()
	r.runScenarios()
	r.scanner.Scan()
	// Skip the idle phase if the final power loss is meant to lose records, because an idle broker
	// would flush them.
	if !r.harness.Shape.MayLoseRecords() {
		r.runIdleScenarios()
	}
	r.restartNodes()
	r.eachWorkload(harness.Workload.AfterRestart)
	r.scanner.Scan()
	r.eachWorkload(harness.Workload.Stop)
	r.runFinalChecks()
	return r.conclude()
}

// runHealing runs the phases of the workload Healing. It has no directed scenarios, because they
// expect replicas to stay where they are.
func (r *Run) runHealing() {
	h := r.harness
	if !h.Healed {
		r.healing.RunIncidents()
		h.Heal()
	}
	r.healing.Recover()
	r.drainClients()
	checks.CompareReplicas(h, r.checker)
	r.tiered.Converge()
	r.scanner.Scan()
	r.eachWorkload(harness.Workload.Stop)
}

// play runs a scenario that injects faults of the given kinds, unless one of them is disabled.
func (r *Run) play(scenario func(*harness.Run), kinds ...fault.Kind) {
	r.harness.WithFaults(func() { scenario(r.harness) }, kinds...)
}

// setup waits for the initial topics. If a persistent fault, such as an unreadable journal page,
// blocks their creation, the simulator ends all faults early.
func (r *Run) setup() {
	h := r.harness
	h.PaceSetup()
	h.AwaitOrHeal("the initial topics are created", func() bool { return h.TopicsCreated })
	if h.Shape.Takeover != 0 && h.World.Failure() == nil {
		r.takeover.Setup()
		h.Ready = true
	}
}

// injectFaults runs the clients under random faults, and then ends all faults, which is called
// healing the world.
func (r *Run) injectFaults() {
	h := r.harness
	machines := h.Cluster.Machines()
	if r.follower != nil {
		machines = append(machines, r.follower.Node)
	}
	h.World.Unleash(machines...)
	r.eachWorkload(harness.Workload.Start)
	r.bitRot.Start()
	r.fileRot.Start()
	r.nodeRot.Start()
	r.oldDisk.Start()
	r.lostWrite.Start()
	r.play(scenarios.LimitBandwidth, fault.NetworkSlowLink)
	r.play(scenarios.InjectStaleDNS, fault.NetworkCutOneWay)
	r.stateLimit = scenarios.LimitState(h)
	h.RunFaults()
	h.Heal()
}

// drainClients lets the clients finish in the healed world, and waits for the brokers to recover.
func (r *Run) drainClients() {
	h := r.harness
	h.RunHealed()
	if h.Shape.MayLoseRecords() {
		// Let the partitions recover and accept writes, so that the final power loss has unflushed
		// records to lose.
		h.World.RunFor(recoveryMax)
	}
	h.Stopping = true
	h.Await("the clients finish", harness.StepTimeout, h.AllDone)
	r.stateLimit.AwaitEnd()
	r.eachWorkload(harness.Workload.AfterHeal)
	// a cluster instead waits for its replicas in runScenarios
	if !h.Shape.MayLoseRecords() && h.Shape.Nodes < 2 {
		h.World.RunFor(recoveryMax)
	}
	h.AwaitSlowDisks()
	h.HealthySince = check.Event(h.Recorder.Stamp())
}

// runScenarios runs the scripted scenarios after healing.
func (r *Run) runScenarios() {
	h := r.harness
	if h.Shape.Workload == shape.LostWrites {
		r.lostWrite.AfterHeal()
		return
	}
	h.AwaitReplicas()
	r.tiered.AwaitRestore()
	h.WithFaults(func() { r.nodeRot.AfterHeal(r.checker) }, storage.NodeFileFaults()...)
	h.WithFaults(r.bitRot.AfterHeal, fault.DiskBitRot)
	h.WithFaults(r.disks.RunScenarios, fault.NodeTerminate)
	h.WithFaults(func() { scenarios.CrashInVote(h, r.checker) },
		fault.NodeKill, fault.NodePowerLoss)
	h.WithFaults(func() { r.oldDisk.AfterHeal(r.checker) },
		fault.NodeKill, fault.DiskBitRot)
	if !h.Followed() && h.Shape.HasFixed() {
		scenarios.FailOver(h, r.checker) // the workload Failover consists of it
	}
	if !h.Followed() && !h.Shape.HasFixed() {
		r.runIndependentScenarios()
	} else if r.checker != nil {
		checks.CompareReplicas(h, r.checker)
	}
	h.AwaitQuorum()
	if r.checker != nil && h.World.Failure() == nil {
		r.checker.CheckEpochs()
	}
}

// runIndependentScenarios runs the scenarios that do not continue anything from the fault phase. A
// branch skips them, as they would cost more than the rest of its run.
func (r *Run) runIndependentScenarios() {
	h := r.harness
	h.WithFaults(func() { scenarios.LoseDisk(h, r.checker) },
		fault.NodeKill, fault.DiskBitRot, fault.NetworkPartition, fault.NetworkCut, fault.NetworkSlowLink)
	if h.Shape.IsMixed() || h.Shape.Workload == shape.Replication {
		r.play(scenarios.ElectUncleanly, fault.NetworkCut, fault.NodeKill, fault.NodeTerminate)
		r.play(scenarios.FillDisk, fault.DiskFull)
		r.play(scenarios.FillLeaderDisk, fault.DiskFull)
	}
	if h.Shape.IsMixed() || h.Shape.Workload == shape.Replication || h.Shape.Workload == shape.Disks {
		r.play(scenarios.ImpairDisk,
			fault.DiskStall, fault.DiskFull, fault.NodeShardStall, fault.DiskSlowOperation)
	}
	if r.checker != nil {
		checks.CompareReplicas(h, r.checker)
	}
	r.play(scenarios.DamageBucket, fault.ObjectsBadRead)
	r.play(scenarios.IsolateBucket, fault.ObjectsOutage, fault.NodeTerminate)
	r.play(scenarios.ElectOverBucket,
		fault.ObjectsOutage, fault.NetworkCut, fault.NodeKill, fault.NodeTerminate)
	scenarios.PauseUploads(h)
	scenarios.Trickle(h)
	scenarios.FailOver(h, r.checker)
	h.WithFaults(func() { scenarios.RaceTombstoneExpiry(h, r.checker) },
		fault.NodeKill, fault.NodePause, fault.NetworkCut, fault.NetworkSlowLink, fault.DiskBitRot)
	r.play(scenarios.SaturateLink, fault.NetworkSlowLink, fault.NodeKill)
	r.play(scenarios.Overload, fault.DiskSlowOperation, fault.NodeShardStall, fault.NodePause)
	scenarios.UseWideTopic(h)
	r.play(scenarios.ChangeAddresses, fault.NetworkCutOneWay, fault.NodeKill)
	r.play(scenarios.StartMisconfigured, fault.NodeKill, fault.DiskBitRot)
	r.play(scenarios.IsolateVoter, fault.NetworkPartition)
	r.play(scenarios.CrashInSnapshotInstall,
		fault.NetworkPartition, fault.NodeKill, fault.NodePowerLoss)
	r.play(scenarios.BootWithoutDisks, fault.NetworkPartition, fault.NodeKill, fault.DiskBitRot)
	r.play(scenarios.MissetClock, fault.NodeClockJump, fault.NodeKill)
}

// runIdleScenarios checks idle brokers for leaks, and then disrupts their shutdown and startup.
func (r *Run) runIdleScenarios() {
	h := r.harness
	r.tiered.Converge()
	r.cleanup.Idle(idleTime)
	h.CheckLeaks()
	h.Idled = true
	r.fileRot.AfterHeal(r.scanner.Scan)
	if h.Followed() {
		return
	}
	r.play(scenarios.CrashInShutdown, fault.NodeTerminate)
	r.play(scenarios.FailStartups, fault.NodeKill, fault.NodeTerminate)
	r.play(storage.CorruptFiles, fault.DiskBitRot, fault.NodeKill, fault.NodeTerminate)
	h.WithFaults(func() { r.takeover.CorruptTransactionIndexes(r.scanner) },
		fault.DiskBitRot, fault.NodeKill, fault.NodeTerminate)
}

// restartNodes restarts all nodes after a clean shutdown, a kill or a power loss, depending on the
// shape.
func (r *Run) restartNodes() {
	h, s := r.harness, r.harness.Shape
	h.RestartFinally(func(n *harness.Node) {
		if s.LosesJournal && !storage.LoseJournal(n) && s.Shutdown == shape.CleanShutdown &&
			s.Tiering == nil { // Apache Kafka cannot start on tiered logs
			h.Maintain(func() { r.takeover.RoundTrip(n) })
		}
	})
	if s.MayLoseRecords() && h.World.Failure() == nil {
		r.takeover.AfterPowerLoss()
		scenarios.ResumeAfterPowerLoss(h, r.scanner, &r.producers)
	}
}

// runFinalChecks runs the checks that need brokers without other clients.
func (r *Run) runFinalChecks() {
	h := r.harness
	h.WithFaults(func() { storage.AppendExternally(h, r.scanner) },
		fault.DiskBitRot, fault.NodeTerminate)
	r.scanner.CheckLongPoll()
	if r.follower != nil {
		h.WithFaults(r.follower.Check, fault.NodeKill, fault.NodePowerLoss)
	}
	r.scanner.CheckIdleTimeouts()
	if h.Cluster.RefusesToStart() {
		markAllUnreadable(h)
	}
	for _, n := range h.Cluster.Brokers {
		r.takeover.CheckDisk(n)
		storage.CheckJournalLoss(n)
	}
	if !h.Followed() && !h.Shape.HasFixed() {
		r.play(scenarios.UpgradeGroup, fault.NodeKill)
		r.play(scenarios.CheckTimeliness, fault.NodeClockJump, fault.NodeKill, fault.NodeTerminate)
	}
	r.cleanup.Finish()
	r.tiered.Finish()
}
