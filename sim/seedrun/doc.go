// Package seedrun runs simulations on modified code: with planted bugs, mutations or coverage
// counters for dev/museum, and with branch counters for `odradek sim coverage --shares`.
//
// Build compiles sim/seedrun/seeds with the modified files. A Runner sends requests to one process
// of that program, and RunAll distributes them over several. Counters and mutation switches are
// global variables, so a process executes one run at a time.
//
// GoTool runs the go command. It passes modified files in an overlay, so the checkout never
// changes.
package seedrun
