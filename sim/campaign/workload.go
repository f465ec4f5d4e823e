package campaign

import "odradek/sim/campaign/internal/shape"

// A workload says which clients the runs of a campaign have. It is a value of sim.Config.Workload.
// A narrow one finds what is wrong in its subject with fewer seeds.
const (
	// Mixed has each seed draw from all kinds of clients. It is also what "" means.
	Mixed = shape.Mixed
	// Transactions gives every run several clients with transactions, and few others. It leaves out
	// what makes the loss of acknowledged records legal: nobody can judge a transaction then.
	Transactions = shape.Transactions
	// Model gives every run of one node an examiner that has transactions, beside such clients.
	Model = shape.Model
	// Replication is for clusters: a producer, a consumer, and an admin who moves partitions and
	// calls that off.
	Replication = shape.Replication
	// Failover is for clusters, too: after few faults, the leader of a partition changes at the worst
	// moments.
	Failover = shape.Failover
)

// Workloads are the names of all workloads.
func Workloads() []string { return []string{Mixed, Transactions, Model, Replication, Failover} }
