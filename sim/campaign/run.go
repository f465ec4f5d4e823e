package campaign

import (
	"time"

	"odradek/core/task"
	"odradek/sim"
	"odradek/sim/campaign/internal/checks"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/groups"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/healing"
	"odradek/sim/campaign/internal/requests"
	"odradek/sim/campaign/internal/scenarios"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/campaign/internal/storage"
	"odradek/sim/chance"
	"odradek/sim/invariants"
)

// Run is one run in progress: the harness and the components that use it.
type Run struct {
	harness   *harness.Run
	workloads []harness.Workload
	producers clients.Producers
	scanner   *clients.Scanner
	takeover  *storage.Takeover
	disks     *storage.Disks
	bitRot    *storage.BitRot
	fileRot   *storage.FileRot
	nodeRot   *storage.NodeFileRot
	oldDisk   scenarios.DiskRollback
	duties    *checks.Obligations
	lostWrite *storage.LostWrites
	// finalScanAt is when the scan began that ends the history of the topics, or 0.
	finalScanAt time.Duration
	// checker is nil for a single node.
	checker *invariants.Checker
	// These are nil in most runs.
	scenario   *Scenario
	healing    *healing.Workload
	stateLimit *scenarios.StateLimit
	follower   *storage.Follower
	tiered     *storage.Tiered
	// completed is set if the run has reached the check of its history.
	completed bool
}

// compose creates the nodes, clients, scenarios and invariants of a shape.
func compose(c sim.Config, s *shape.Shape) (*Run, error) {
	h, err := harness.New(c, s, requests.ConfigureSecurity, requests.ConfigureFakeController)
	if err != nil {
		return nil, err
	}
	if s.Variant == shape.Requests {
		return &Run{harness: h}, nil // the workload adds its own clients
	}
	r := &Run{harness: h, bitRot: storage.NewBitRot(h)}
	h.Corruption = r.bitRot
	r.fileRot, r.nodeRot = storage.NewFileRot(h), storage.NewNodeFileRot(h)
	r.duties = checks.WatchObligations(h)
	checks.CheckNodeSettings(h)
	checks.WatchFixedSettings(h)
	scenarios.MoveControllers(h)
	scenarios.FailCallSites(h)
	h.HoldMessages()
	h.CueOperators()
	r.addClients()
	checks.WatchDegradation(h, r.duties)
	checks.WatchResponses(h)
	r.checker = h.Cluster.Checker
	checks.WatchCauses(h)
	checks.WatchDerivedState(h)
	r.lostWrite = storage.NewLostWrites(h, r.checker)
	return r, nil
}

// addClients adds all clients.
func (r *Run) addClients() {
	h, s := r.harness, r.harness.Shape
	h.AddActors(s.Admins, "admin", clients.NewAdmin)
	h.AddActors(s.IdempotentProducers, "idempotent", r.producers.NewIdempotent)
	h.AddActors(s.PlainProducers, "plain", r.producers.NewPlain)
	h.AddActors(s.Consumers, "consumer", clients.NewConsumer)
	h.AddActors(s.FrameFuzzers, "frame-fuzzer", requests.NewFrameFuzzer)
	h.AddActors(s.Probers, "prober", requests.NewProber)
	h.AddActors(s.ModelClients, "model-client", clients.NewModelClient)
	h.AddActors(s.FakePeers, "fake-peer", requests.NewFakePeer)
	h.AddActors(s.GroupFuzzers, "group-fuzzer", groups.NewFuzzer)
	r.workloads = append(r.workloads, clients.AddTransactions(h))
	requests.AddSecurity(h)
	r.takeover = storage.AddTakeover(h)
	r.workloads = append(r.workloads, r.takeover)
	if s.HasFollower {
		r.follower = storage.AddFollower(h)
	}
	var consumers *groups.Consumers
	if s.Groups != nil {
		consumers = groups.AddConsumers(h)
		r.workloads = append(r.workloads, consumers)
	}
	r.scanner = clients.NewScanner(h, r.takeover.VerifyMetadata, r.verifyWorkloads)
	if consumers != nil {
		consumers.AddWatcher()
	}
	requests.AddFakeController(h)
	r.workloads = append(r.workloads, groups.AddQueues(h))
	clients.AddQuotaClients(h)
	r.workloads = append(r.workloads, groups.AddStreams(h))
	r.disks = storage.AddDisks(h)
	r.workloads = append(r.workloads, r.disks)
	r.tiered = storage.AddTiered(h)
	r.healing = healing.Add(h)
}

func (r *Run) verifyWorkloads(t *task.Task, op *chance.Stream, a *harness.Actor) {
	r.eachWorkload(func(w harness.Workload) { w.Verify(t, op, a) })
}

func (r *Run) eachWorkload(call func(harness.Workload)) {
	for _, w := range r.workloads {
		call(w)
	}
}
