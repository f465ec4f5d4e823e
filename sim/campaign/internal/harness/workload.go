package harness

import (
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/chance"
)

// Workload is a set of clients with shared state and checks. Its constructor adds the clients; the
// methods are then called in the order below. Embed NopWorkload to implement only some of them.
type Workload interface {
	// Start is called when the fault phase begins. A run that heals during setup skips it.
	Start()
	// AfterHeal is called when the faults have ended and the actors have finished.
	AfterHeal()
	// Verify is called on the scanner's task at the end of each scan, both before and after the
	// restart of all nodes. It reads the workload's data back using the actor a.
	Verify(t *task.Task, op *chance.Stream, a *Actor)
	// AfterRestart is called when all nodes have been restarted.
	AfterRestart()
	// Stop ends the actors that have a loop of their own.
	Stop()
	// Check checks the workload's history at the end of a run that has not failed.
	Check(search check.Search) (check.Verdict, check.Searched)
}

// NopWorkload is a Workload that does nothing.
type NopWorkload struct{}

// Start implements Workload.
func (NopWorkload) Start() {}

// AfterHeal implements Workload.
func (NopWorkload) AfterHeal() {}

// Verify implements Workload.
func (NopWorkload) Verify(*task.Task, *chance.Stream, *Actor) {}

// AfterRestart implements Workload.
func (NopWorkload) AfterRestart() {}

// Stop implements Workload.
func (NopWorkload) Stop() {}

// Check implements Workload.
func (NopWorkload) Check(check.Search) (check.Verdict, check.Searched) {
	return check.Verdict{Result: check.Pass}, check.Searched{}
}
