// Package dirstate describes the directories of a node that cannot make progress, and encodes that
// description as a tagged field. Brokers send it to the controller in BrokerHeartbeat requests, and
// to administrators in DescribeLogDirs responses. Apache Kafka and older versions ignore it.
//
// The package is deterministic. The page is docs/disks.md.
package dirstate
