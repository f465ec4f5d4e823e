// Package worker runs connectors. A Worker shares the connectors of its group with other workers;
// RunConnector runs a single connector in the foreground. Both keep all their state in topics, on
// any Kafka-compatible cluster that supports transactions. Serve runs a Worker with Kafka Connect's
// REST API.
//
// Read config.go and worker.go first. See docs/guides/connect.md and
// docs/guides/connect-workers.md.
package worker
