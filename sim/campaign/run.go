package campaign

import (
	"odradek/core/task"
	"odradek/internal/lab/invariants"
	"odradek/sim"
	"odradek/sim/campaign/internal/admin"
	"odradek/sim/campaign/internal/badinput"
	"odradek/sim/campaign/internal/causes"
	"odradek/sim/campaign/internal/cleanup"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/consumergroups"
	"odradek/sim/campaign/internal/corruption"
	"odradek/sim/campaign/internal/degradation"
	"odradek/sim/campaign/internal/derived"
	"odradek/sim/campaign/internal/disks"
	"odradek/sim/campaign/internal/groupfuzz"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/healing"
	"odradek/sim/campaign/internal/inspection"
	"odradek/sim/campaign/internal/lostwrites"
	"odradek/sim/campaign/internal/modelcheck"
	"odradek/sim/campaign/internal/queues"
	"odradek/sim/campaign/internal/quotas"
	"odradek/sim/campaign/internal/scenarios"
	"odradek/sim/campaign/internal/security"
	"odradek/sim/campaign/internal/settings"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/campaign/internal/streamsgroups"
	"odradek/sim/campaign/internal/takeover"
	"odradek/sim/campaign/internal/tiered"
	"odradek/sim/campaign/internal/truncation"
	"odradek/sim/campaign/internal/txn"
	"odradek/sim/chance"
)

// Run is one run in progress: the harness and the components that use it.
type Run struct {
	harness   *harness.Run
	workloads []harness.Workload
	producers clients.Producers
	scanner   *clients.Scanner
	takeover  *takeover.Workload
	disks     *disks.Workload
	bitRot    *corruption.BitRot
	fileRot   *corruption.FileRot
	nodeRot   *corruption.NodeFileRot
	oldDisk   *scenarios.DiskRollback
	cleanup   *cleanup.Checker
	lostWrite *lostwrites.Workload
	// checker is nil for a single node.
	checker *invariants.Checker
	// These are nil in most runs.
	healing    *healing.Workload
	stateLimit *scenarios.StateLimit
	follower   *truncation.Follower
	tiered     *tiered.Workload
	// completed is set if the run has reached the check of its history.
	completed bool
}

// compose creates the nodes, clients, scenarios and invariants of a shape.
func compose(c sim.Config, s *shape.Shape) (*Run, error) {
	h, err := harness.New(c, s, security.Configure, badinput.Configure)
	if err != nil {
		return nil, err
	}
	if s.Variant == shape.Requests {
		return &Run{harness: h}, nil // the workload adds its own clients
	}
	r := &Run{harness: h, bitRot: corruption.NewBitRot(h), oldDisk: scenarios.NewDiskRollback(h)}
	h.Corruption = r.bitRot
	r.fileRot, r.nodeRot = corruption.NewFileRot(h), corruption.NewNodeFileRot(h)
	r.cleanup = cleanup.New(h)
	inspection.CheckSettings(h)
	settings.Watch(h)
	scenarios.MoveControllers(h)
	scenarios.FailCallSites(h)
	r.addClients()
	degradation.Watch(h)
	inspection.WatchResponses(h)
	r.checker = inspection.Start(h)
	causes.Watch(h)
	derived.Watch(h)
	r.lostWrite = lostwrites.New(h, r.checker)
	return r, nil
}

// addClients adds all clients. The simulator keys its random decisions by a client's index, so
// reordering the clients changes the run of every seed.
func (r *Run) addClients() {
	h, s := r.harness, r.harness.Shape
	h.AddActors(s.Admins, "admin", admin.New)
	h.AddActors(s.IdempotentProducers, "idempotent", r.producers.NewIdempotent)
	h.AddActors(s.PlainProducers, "plain", r.producers.NewPlain)
	h.AddActors(s.Consumers, "consumer", clients.NewConsumer)
	h.AddActors(s.FrameFuzzers, "frame-fuzzer", badinput.NewFrameFuzzer)
	h.AddActors(s.Probers, "prober", badinput.NewProber)
	h.AddActors(s.ModelClients, "model-client", modelcheck.New)
	h.AddActors(s.FakePeers, "fake-peer", badinput.NewFakePeer)
	h.AddActors(s.GroupFuzzers, "group-fuzzer", groupfuzz.New)
	r.workloads = append(r.workloads, txn.Add(h))
	security.Add(h)
	r.takeover = takeover.Add(h)
	r.workloads = append(r.workloads, r.takeover)
	if s.HasFollower {
		r.follower = truncation.Add(h)
	}
	var groups *consumergroups.Workload
	if s.Groups != nil {
		groups = consumergroups.Add(h)
		r.workloads = append(r.workloads, groups)
	}
	r.scanner = clients.NewScanner(h, r.takeover.VerifyMetadata, r.verifyWorkloads)
	if groups != nil {
		groups.AddWatcher()
	}
	badinput.AddFakeController(h)
	r.workloads = append(r.workloads, queues.Add(h))
	quotas.Add(h)
	r.workloads = append(r.workloads, streamsgroups.Add(h))
	r.disks = disks.Add(h)
	r.workloads = append(r.workloads, r.disks)
	r.tiered = tiered.Add(h)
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
