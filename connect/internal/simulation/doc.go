// Package simulation runs the real herder and task loops on sim/testbed, with a fake source and
// fake sinks, while an operator reconfigures them.
//
// The source emits numbered records from several shards, and a sink copies the resulting topics.
// The checks compare the brokers' logs and the sink's target with the source's input.
//
// topic_changes.go recreates and expands a third topic, and incidents.go adds halts, failed parts
// and restored targets. sink_restore.go and source_restore.go lose and restore the cluster, and
// sink_truncation.go makes logs lose their ends.
//
// Read run.go first, then check.go. See docs/internals/simulation.md.
package simulation
