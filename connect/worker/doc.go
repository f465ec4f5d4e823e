// Package worker runs connectors. A Worker shares the connectors of its group with other workers;
// RunConnector runs a single connector in the foreground. Both keep all their state in topics, on
// any Kafka-compatible cluster that supports transactions. Serve runs a Worker with Kafka Connect's
// REST API.
//
// The API differs from Kafka's in a few ways. Only tasks fail, never a connector, and they restart
// by themselves unless they have halted. A task's trace keeps its last error after a recovery.
// Restarting a connector restarts its tasks, and pausing it closes their connections. Requests are
// served during a rebalance, and validation opens no connections. testdata/kafka.txt marks each
// response that differs.
//
// Read config.go and worker.go first. See docs/guides/connect.md.
package worker
