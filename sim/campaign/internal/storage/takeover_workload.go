package storage

import (
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// The code in takeover_*.go checks that a single node can start from a log directory written by
// Apache Kafka. It generates such a directory, with open transactions, compacted logs, groups,
// replicas of lost brokers and logs that must stay offline, and checks what the broker serves from
// it.
//
// Continue with takeover_directory.go.

// Takeover tracks what Apache Kafka has written to the log directory of a single node. It
// implements harness.Workload.
type Takeover struct {
	harness.NopWorkload
	run *harness.Run
	// taken is the data that Kafka left before the clients started, or nil.
	taken *directory
	// roundTripped is set by RoundTrip.
	roundTripped bool
}

// AddTakeover returns the workload, and adds its client if the run begins with a takeover.
func AddTakeover(r *harness.Run) *Takeover {
	w := &Takeover{run: r}
	if r.Shape.Takeover != 0 {
		r.Ledger.Ignore(isTaken)
		r.AddActor("takeover-reader",
			func(a *harness.Actor) harness.Role { return &reader{Actor: a, shared: w} })
	}
	return w
}

// Verify reads back the logs and groups that Kafka has left.
func (w *Takeover) Verify(t *task.Task, op *chance.Stream, a *harness.Actor) {
	c := &reader{Actor: a, shared: w}
	c.readAllLogs(t, op)
}

// VerifyMetadata does nothing unless RoundTrip has run. It checks the quota that RoundTrip wrote,
// and upgrades metadata.version from the old level that RoundTrip set.
func (w *Takeover) VerifyMetadata(t *task.Task, _ *chance.Stream, a *harness.Actor) {
	if w.roundTripped {
		checkQuotas(a, t)
		raiseLevel(a, t)
	}
}

// AfterPowerLoss records that changes to Kafka's data may have been lost.
func (w *Takeover) AfterPowerLoss() {
	if w.taken != nil {
		w.taken.markersMayBeLost()
	}
}

// CheckDisk checks that a node has preserved the files and metadata records that it cannot use.
func (w *Takeover) CheckDisk(n *harness.Node) {
	w.checkRoundTrip(n)
	w.checkOffline(n)
}
