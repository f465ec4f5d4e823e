// Package simulation runs the real herder and task loops on sim/testbed, with a fake source and
// fake sinks, while an operator reconfigures them.
//
// The source emits numbered records from several shards, and a sink copies the resulting topics.
// The checks compare the brokers' logs and the sink's target with the source's input.
//
// topic_changes.go recreates and expands a third topic, and incidents.go adds halts, failed parts
// and restored targets. deleted_input.go deletes what the sink has not read. sink_restore.go and
// source_restore.go lose and restore the cluster, and sink_truncation.go truncates the logs.
//
// Each seed selects the sink's commit protocol: flush and then commit (file, HTTP), offsets stored
// with the rows (PostgreSQL), or ranges committed before their upload (S3). The real connectors,
// the REST API, foreground runs, ACLs and the deletion of output or internal topics are not
// simulated.
//
//	ODRADEK_SEED=1-500 go test ./connect/internal/simulation -run Campaign -v
//	ODRADEK_SEED=42 ODRADEK_EXPLAIN=1 go test ./connect/internal/simulation -run Campaign -v
//
// Read run.go first, then check.go. See docs/reference/simulation-rules.md.
package simulation
