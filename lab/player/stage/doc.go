// Package stage is the simulated world of one scenario: its machines, its clock and its records of
// what has happened. The traffic files direct its messages, and the faults files inject and heal
// its faults.
//
// The world has no random faults, and no process restarts by itself. It advances only in
// Stage.Await, which enforces the bounds of a run. Nothing here may depend on lines that have not
// run yet, because a session adds its lines one by one.
//
// Read stage.go, then run.go.
package stage
