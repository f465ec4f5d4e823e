package takeover

import (
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// Workload tracks what Apache Kafka has written to the log directory of a single node. It
// implements harness.Workload.
type Workload struct {
	harness.NopWorkload
	run *harness.Run
	// taken is the data that Kafka left before the clients started, or nil.
	taken *directory
	// roundTripped is set by RoundTrip.
	roundTripped bool
}

// Add returns the workload, and adds its client if the run begins with a takeover.
func Add(r *harness.Run) *Workload {
	w := &Workload{run: r}
	if r.Shape.Takeover != 0 {
		r.Ledger.Ignore(isTaken)
		r.AddActor("takeover-reader",
			func(a *harness.Actor) harness.Role { return &reader{Actor: a, shared: w} })
	}
	return w
}

// Verify reads back the logs and groups that Kafka has left.
func (w *Workload) Verify(t *task.Task, op *chance.Stream, a *harness.Actor) {
	c := &reader{Actor: a, shared: w}
	c.readAllLogs(t, op)
}

// VerifyMetadata does nothing unless RoundTrip has run. It checks the quota that RoundTrip wrote,
// and upgrades metadata.version from the old level that RoundTrip set.
func (w *Workload) VerifyMetadata(t *task.Task, _ *chance.Stream, a *harness.Actor) {
	if w.roundTripped {
		checkQuotas(a, t)
		raiseLevel(a, t)
	}
}

// AfterPowerLoss records that changes to Kafka's data may have been lost.
func (w *Workload) AfterPowerLoss() {
	if w.taken != nil {
		w.taken.markersMayBeLost()
	}
}

// CheckDisk checks that a node has preserved the files and metadata records that it cannot use.
func (w *Workload) CheckDisk(n *harness.Node) {
	w.checkRoundTrip(n)
	w.checkOffline(n)
}
