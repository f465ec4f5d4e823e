// Package harness provides what all parts of a run share: the simulated world, the nodes, the
// actors that host clients, the history, fault pacing, waits for convergence and failure reporting.
//
// It also builds requests and classifies their errors (rpc_*.go), names the coverage sites, and
// reads the metadata log of a node that is down.
//
// It must not import a client, scenario or invariant, or hold state for one. These attach through
// Role, Workload and the callbacks in hooks.go. Read run.go first, then actor.go and node.go.
package harness
