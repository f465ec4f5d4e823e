// Package coverage reports the statements that no simulated run has reached.
//
// From a coverage profile and the source files it produces a summary per package and a list of
// gaps, which are sequences of unreached statements. A directive exempts code that the simulator
// cannot reach:
//
//	if runtimeIsReal { //sim:unreached the simulator has no kernel
//		...
//	}
//
// The directive applies to a whole block. It goes at the end of the opening line, or alone on the
// preceding line. A directive that covers no gap is reported as stale. Blocks that start with
// assert.Unreachable are not counted, since reaching one fails the run.
//
// The package neither runs programs nor sets coverage targets.
//
// Start with report.go. See docs/internals/simulation.md.
package coverage
