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
	r.awaitRecovery()
	r.playScenario(healed)
	r.compareReplicas()
	r.scanAll()
	// Skip the idle phase if the final power loss is meant to lose records, because an idle broker
	// would flush them.
	if !r.harness.Shape.MayLoseRecords() {
		r.checkIdle()
		r.playScenario(idle)
	}
	r.restartNodes()
	r.eachWorkload(harness.Workload.AfterRestart)
	r.scanAll()
	r.eachWorkload(harness.Workload.Stop)
	r.runFinalChecks()
	return r.conclude()
}

// runHealing runs the phases of the workload Healing. It has no scenarios, because they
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
	r.scanAll()
	r.eachWorkload(harness.Workload.Stop)
}

// scanAll reads all partitions. After a power loss that may lose records, they have a new history.
func (r *Run) scanAll() {
	if r.harness.BeforePowerLoss == nil {
		r.finalScanAt = time.Duration(r.harness.World.Now())
	}
	r.scanner.Scan()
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
	r.lostWrite.Start()
	h.WithFaults(func() { scenarios.LimitBandwidth(h) }, fault.NetworkSlowLink)
	h.WithFaults(func() { scenarios.InjectStaleDNS(h) }, fault.LinkPartitionOneWay)
	r.stateLimit = scenarios.LimitState(h)
	if r.scenario != nil && r.scenario.start != nil {
		r.scenario.start(r)
	}
	h.RunFaults()
	h.RunOutage(r.duties.Settle)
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
	// a cluster instead waits for its replicas in awaitRecovery
	if !h.Shape.MayLoseRecords() && h.Shape.Nodes < 2 {
		h.World.RunFor(recoveryMax)
	}
	h.AwaitSlowDisks()
	h.HealthySince = check.Event(h.Recorder.Stamp())
}

// awaitRecovery waits until the nodes have repaired what the faults have damaged.
func (r *Run) awaitRecovery() {
	h := r.harness
	if h.Shape.Workload == shape.LostWrites {
		r.lostWrite.AfterHeal()
		return
	}
	h.AwaitReplicas()
	r.tiered.AwaitRestore()
	h.WithFaults(r.nodeRot.AfterHeal, storage.NodeFileFaults()...)
	r.bitRot.AfterHeal()
	h.AwaitQuorum()
}

// compareReplicas checks that the replicas of a cluster have the same records and leader epochs.
func (r *Run) compareReplicas() {
	h := r.harness
	if r.checker == nil || h.Shape.Workload == shape.LostWrites { // which has its own comparison
		return
	}
	checks.CompareReplicas(h, r.checker)
	h.AwaitQuorum()
	if h.World.Failure() == nil {
		r.checker.CheckEpochs()
	}
}

// checkIdle checks that idle brokers finish their housekeeping and leak nothing.
func (r *Run) checkIdle() {
	h := r.harness
	r.tiered.Converge()
	h.World.RunFor(idleTime)
	r.duties.Settle(idleTime)
	h.CheckLeaks()
	h.Idled = true
	r.fileRot.AwaitRebuilds()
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
	r.scanner.CheckLongPoll()
	if r.follower != nil {
		h.WithFaults(r.follower.Check, fault.NodeKill, fault.NodePowerLoss)
	}
	if h.Cluster.FailsToStart() {
		markAllUnreadable(h)
	}
	for _, n := range h.Cluster.Brokers {
		r.takeover.CheckDisk(n)
		storage.CheckJournalLoss(n)
	}
	r.playScenario(last)
	r.duties.Finish()
	r.tiered.Finish()
}
