// Package simulation runs the real herder and task loops on sim/testbed, with a fake source and
// fake sinks, while an operator reconfigures them.
//
// The source emits numbered records from several shards, and a sink copies the resulting topics.
// The checks compare the brokers' logs and the sink's target with the source's input.
//
// Read run.go first, then check.go. See docs/simulation.md.
package simulation
