// Package steps makes every step of some work a choice of package enumerate.
//
// A step is a call to a disk or an object store, or a wait. A test gives the code under test the
// wrappers of a [Process]. While the [Injector] is armed, each step either proceeds or takes one of
// the deviations that apply to it: an error, a crash, or a delay during which another request runs.
// The test then compares the result with its own model.
//
// Read injector.go first. See docs/internals/step-checks.md.
package steps
