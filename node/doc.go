// Package node runs an Odradek node inside a Go program. It is the broker of `odradek serve`, on
// the real network and disk, configured with Kafka's setting names. For tests, package nodetest
// also chooses ports and directories, and injects failures.
//
// A process can run any number of nodes, at any GOMAXPROCS. After Close, or a failed Start, a node
// holds no goroutine, file descriptor or memory mapping.
//
// Each shard takes a thread, and the setting shards defaults to GOMAXPROCS. For full throughput,
// set GOMAXPROCS to twice the shards plus 1, as `odradek serve` does. Each node budgets for the
// whole memory limit and open file limit of the process; max.connections bounds its connections.
//
// Metrics are served on metrics.listener, and are not registered globally. The process_ and go_
// series describe the whole process.
//
// The package must never exit the process, handle signals, write to stdout or stderr, take settings
// from the environment, or change GOMAXPROCS, resource limits, the garbage collector or the default
// logger.
//
// Besides nodetest, the folders implement the node:
//
//	logdir            inspects, locks and initializes a log directory
//	logging           the log handler
//	nodelogin         Kerberos tickets and OAuth tokens
//	memlimit          the memory that the process may use
//	nodeopts          options of Start that are not public
//	version           the name of a build
//	internal/join     completes the settings of a node that joins a cluster
//	internal/metrics  serves the metrics and the health checks
//
// Read node.go first, then run.go. See also docs/guides/embedding.md.
package node
