// Package reach measures the share of simulated runs that reach each probe and each error or retry
// branch of the broker.
//
// It finds the branches in the syntax tree (branches.go), builds the simulator with a counter in
// each (build.go), runs workloads on that build (measure.go), adds up the results (tally.go), and
// compares the shares with the target and with the listed reasons (report.go, reasons.go). The
// counters do not change a run.
package reach
