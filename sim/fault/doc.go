// Package fault decides which faults are injected into a simulated run.
//
// Each injection point calls Plan.Draw. The decision is identified by fault kind, node and
// occurrence number, and is either "no fault" or a value that parameterizes the fault. A run is
// therefore a sparse list of decisions, which can be replayed, or shrunk by removing entries.
// Client operations are decisions too, of kind Operation, so they shrink in the same way.
//
// With swarm testing, each seed disables about half of the kinds, because runs that concentrate on
// a few kinds reach deeper states.
//
// Each decision is counted as planned, and later as fired or, if it had no target, as void. If
// planned differs from fired plus void, the simulator has dropped a fault.
//
// Decisions must depend only on the plan and the order of calls. Other packages implement the
// faults' effects.
//
// Start with kind.go, then plan.go. See docs/internals/simulation.md.
package fault
