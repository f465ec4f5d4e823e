// Package simulation runs the real herder and task loops on sim/testbed, with a fake source and
// fake sinks, while an operator reconfigures them.
//
// The source numbers the records of several shards, and a sink copies its topics. The checks
// compare the brokers' logs and the sink's target with what the source had to offer.
//
// Read run.go first, then check.go. See docs/simulation.md.
package simulation
