package campaign

import "odradek/sim/campaign/internal/shape"

// A workload, the value of sim.Config.Workload, selects a campaign's clients. A workload that
// focuses on one area finds bugs there with fewer seeds than Mixed does.
const (
	// Mixed lets each seed choose from all kinds of clients. It is the default.
	Mixed = shape.Mixed
	// Transactions runs several transactional clients and few others. It excludes configurations that
	// may lose acknowledged records, because the outcomes of transactions could not be checked after
	// such a loss.
	Transactions = shape.Transactions
	// Model runs the clients of Transactions on a single node, and adds a transactional client whose
	// responses are checked against a model.
	Model = shape.Model
	// Replication is for clusters: a producer, a consumer, an admin that starts and cancels
	// reassignments, and in some runs transactions and consumer groups.
	Replication = shape.Replication
	// Failover runs the clients of Replication, and always a scenario of leader changes at critical
	// moments.
	Failover = shape.Failover
	// Queues runs share groups and streams groups, with few other clients.
	Queues = shape.Queues
	// Disks gives brokers several log directories, fails them and moves replicas between them.
	Disks = shape.Disks
	// IOErrors runs the clients of Mixed or Disks, and fails the disk operations of one node evenly
	// over their call sites.
	IOErrors = shape.IOErrors
	// Races runs the clients of Mixed, Transactions, Queues or Disks, and delays messages between
	// shards, disk operations and connections.
	Races = shape.Races
	// Requests sends generated requests of every API, many of them invalid or unauthorized.
	Requests = shape.Requests
	// LostWrites has a node whose disk loses and misdirects writes. It uses at least three brokers,
	// unless Nodes is 1.
	LostWrites = shape.LostWrites
	// Tiered runs the clients of Mixed, Transactions, Queues, Disks or Replication on tiered topics,
	// with an object store that fails.
	Tiered = shape.Tiered
	// Healing loses, adds and fills brokers and disks, and checks the controller's own moves. It uses
	// at least three brokers.
	Healing = shape.Healing
	// CrashImages is a run of Mixed, Transactions, Disks, Replication or Tiered that spends most of
	// its time on recovering crash images.
	CrashImages = "crash-images"
)

// Workloads returns the names of all workloads.
func Workloads() []string {
	return []string{Mixed, Transactions, Model, Replication, Failover, Queues, Disks, IOErrors, Races,
		Requests, LostWrites, Tiered, CrashImages, Healing}
}
