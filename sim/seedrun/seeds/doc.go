// Command seeds runs simulations for dev/museum and `odradek sim coverage --shares`. It links
// faster than odradek and can report the code coverage of a run.
//
// Each line of standard input requests one run, and each line of standard output is a result. Both
// are JSON; see Request and Result in sim/seedrun.
//
// If a run exceeds its CPU limit or the heap limit, the program reports that and exits.
//
// It must run each seed exactly as `odradek sim run --seed` does.
//
// Read main.go first. See also docs/internals/simulation.md.
package main
