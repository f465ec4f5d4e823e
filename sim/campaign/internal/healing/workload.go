package healing

import (
	"time"

	"odradek/core/kafka"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/campaign/internal/storage"
	"odradek/sim/chance"
	"odradek/sim/fault"
)

const (
	// incidentTime is how long incidents and the operator go on.
	incidentTime = 10 * time.Second
	// loadTime bounds the wait for the ballast.
	loadTime = 3 * time.Second
	// tickInterval is how often disks and moves are sampled.
	tickInterval = 50 * time.Millisecond
	// diskBytesMin is the capacity of the smallest disk. The largest has twice as much.
	diskBytesMin = 16 << 20
)

// Workload runs the incidents, the operator and the rules of one run.
type Workload struct {
	run       *harness.Run
	draw      chance.Stream
	checker   *checker
	incidents *incidents
	// inspector reads the healer's status, and ends the operator's restrictions.
	inspector *harness.Actor
	// active is set while incidents happen and the operator works.
	active bool
}

// Add sets up the disks, the clients and the rules. It returns nil for another workload.
func Add(r *harness.Run) *Workload {
	if r.Shape.Healer == nil {
		return nil
	}
	w := &Workload{run: r, draw: chance.New(r.Shape.Seed, "healing"), checker: newChecker(r)}
	for _, n := range r.Cluster.Brokers {
		if r.Shape.Healer.SeveralDisks && !w.draw.OneIn(4) {
			storage.AddLogDirs(n, &w.draw)
		}
		for _, d := range n.Disks() {
			d.Resize(diskBytesMin + int64(w.draw.Below(diskBytesMin)))
		}
	}
	r.Ledger.Ignore(func(name string) bool { return name == ballastTopic })
	r.OnResponse(storage.RefreshOnStorageError)
	r.AddActor("incidents", w.newIncidents)
	r.AddActor("operator", w.newOperator)
	w.tick()
	return w
}

func (w *Workload) tick() {
	r := w.run
	r.World.RunAt(r.World.Now().Plus(tickInterval), w.tick)
	w.checker.sampleUsage()
	w.checker.measure(w.checker.log.Image)
	w.checker.checkSurplus(w.checker.log.Image)
	for _, n := range r.Cluster.Brokers {
		if r.Healed && n.Up() && n.HasFailedLogDir() {
			storage.Restart(n, shape.Kill)
		}
	}
}

// RunIncidents runs the fault phase. It then ends all faults except the permanent losses, and
// requires the cluster to heal.
func (w *Workload) RunIncidents() {
	r := w.run
	isLoading := func() bool { return w.checker.loadedAt == kafka.Never }
	r.World.RunWhile(r.World.Now().Plus(loadTime), isLoading)
	w.active = true
	w.incidents.begin(&w.draw)
	r.World.Unleash(r.Cluster.Machines()...)
	r.Shape.FaultDuration = incidentTime
	// Random faults keep a cluster from settling, so they usually end before the incidents do.
	stormy := time.Duration(w.draw.Below(5)) * incidentTime / 4
	r.World.RunAt(r.World.Now().Plus(stormy), func() {
		if w.active && !r.Followed() {
			r.Follow(incidentTime-stormy, true)
		}
	})
	r.RunFaults()
	w.active = false
	r.Stopping = true
	r.World.Calm()
	w.incidents.end()
	w.awaitHealed()
}

// Recover brings back every node and disk, and requires the cluster to heal again. It must be
// called after the faults have ended.
func (w *Workload) Recover() {
	w.run.Stopping = true
	w.incidents.undo()
	w.awaitHealed()
	if w.run.World.Failure() != nil {
		return // the inspector may never have started
	}
	switch w.draw.Below(6) {
	case 0:
		w.run.WithFaults(w.restartInTurn, fault.NodeTerminate)
	case 1, 2:
		w.fillOneDisk()
	}
}

// restartInTurn checks that a rolling restart of a settled cluster moves nothing.
func (w *Workload) restartInTurn() {
	r := w.run
	r.Await("the clients finish", harness.StepTimeout, r.AllDone)
	w.awaitCurrentSizes()
	w.inspector.Client.Close()
	w.checker.rolling = true
	w.checker.sizesAtRoll = w.checker.replicaSizes()
	for _, n := range r.Cluster.Brokers {
		if r.World.Failure() != nil {
			return
		}
		n.Stop()
		n.AwaitDown()
		r.AwaitReplicas()
	}
	w.awaitHealed()
	w.checker.rolling = false
	r.Sometimes(siteRolled, true)
	balances := w.checker.mode(w.checker.log.Image) == healingconfig.Balance
	r.Sometimes(siteUnresized, balances && !w.checker.resizedWhileRolling())
}

// Moves returns the number of moves that the healer has started.
func (w *Workload) Moves() int { return w.checker.moves }

func oneOf[T any](draw *chance.Stream, list []T) T { return list[draw.Below(uint64(len(list)))] }

// upTo returns a random duration below limit.
func upTo(draw *chance.Stream, limit time.Duration) time.Duration {
	return kafka.Milliseconds(int64(draw.Below(uint64(limit.Milliseconds()))))
}
