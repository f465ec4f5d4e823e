// Package dirstate describes which of a node's directories are full or stalled, and encodes that
// description as a tagged field. Brokers send it to the controller in BrokerHeartbeat requests, and
// to administrators in DescribeLogDirs responses. Apache Kafka ignores the field.
//
// Only the controller can know which replica is healthy. Reporting such a directory as offline
// instead would stop its reads and deletions until a restart.
//
// The package is deterministic. See docs/operate/disks.md.
package dirstate
