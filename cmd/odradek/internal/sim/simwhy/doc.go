// Package simwhy explains a failing simulated run: when its failure became likely, and which faults
// and clients it needs.
//
// The likelihood at time t is the share of branches that fail in the same way, where a branch
// (sim.Branch) repeats the run before t and uses new randomness from t on. The needed decisions are
// those that remain after replaying the run with ever fewer faults and clients.
//
// An analysis is a sequence of runs, each determined by the results of the earlier ones. Its result
// therefore depends only on how many runs it used: not on their parallelism, nor on what ended it.
// The package must not read a clock or use floating point.
//
// Start with analyze.go, then curve.go and reduce.go. See docs/guides/simulation-search.md.
package simwhy
