// Command seeds makes the runs that cmd/museum asks for. It links faster than odradek,
// and it can tell which code a run has reached.
//
// Standard input has a line for each run: its seed, how many milliseconds of processor
// time it may take, the numbers of its mutations or 0, how many nodes it has, 0 for as many as
// the seed says, its workload, and the rules that count or "all". Lists have commas. The answer is
// a line of JSON; see row.
//
// A run that takes more time, or more memory than any run needs, ends the
// program, with an answer that says so.
//
// What it must never do: run a seed otherwise than `odradek sim run --seed` does.
//
// Read main.go. The page is docs/simulation.md.
package main
