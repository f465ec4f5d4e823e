// Command seeds runs simulations for cmd/museum. It links faster than odradek and can report the
// code coverage of a run.
//
// Each line of standard input requests one run and has these fields: the seed, the CPU limit in
// milliseconds, the mutation numbers or 0, the number of nodes or 0 to let the seed decide, the
// workload, and the rules to check or "all". Lists are comma-separated. The result is one line of
// JSON; see row.
//
// If a run exceeds its CPU limit or the heap limit, the program reports that and exits.
//
// It must run each seed exactly as `odradek sim run --seed` does.
//
// Read main.go first. See also docs/simulation.md.
package main
