// Package transitions observes what the brokers of a run do, for guided search. It names each state
// transition, passes it to the simulator so that a branch's second event can follow it, and
// collects the features that the run reaches: transitions, transitions soon after a fault, and
// abstract states of the cluster.
//
// Observing must never change a run. Start with watch.go. See docs/lab/search.md.
package transitions
