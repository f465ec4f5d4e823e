package campaign

import "time"

// A workload says which clients the runs of a campaign have. It is a value of sim.Config.Workload.
// A narrow one finds what is wrong in its subject with fewer seeds.
const (
	// Mixed has each seed draw from all kinds of clients. It is also what "" means.
	Mixed = "mixed"
	// Transactions gives every run several clients with transactions, and few others. It leaves out
	// what makes the loss of acknowledged records legal: nobody can judge a transaction then.
	Transactions = "transactions"
	// Model gives every run of one node an examiner that has transactions, beside such clients.
	Model = "model"
	// Replication is for clusters: a producer, a consumer, and an admin who moves partitions and
	// calls that off.
	Replication = "replication"
	// Failover is for clusters, too: after few faults, the leader of a partition changes at the worst
	// moments. See failover.go.
	Failover = "failover"
)

// Workloads are the names of all workloads.
func Workloads() []string { return []string{Mixed, Transactions, Model, Replication, Failover} }

// mixed reports whether the run draws from all that there is.
func (s *shape) mixed() bool { return s.workload == "" || s.workload == Mixed }

// thinOut leaves a run of a narrow workload one producer and one consumer without transactions,
// who share the brokers' journals and shards with the others.
func (s *shape) thinOut() {
	s.idempotent, s.plain, s.consumers, s.hostiles, s.probers = 1, 0, 1, 0, 0
	s.longValues, s.losesJournal = false, false
	if s.workload == Failover {
		s.lasts /= 8
	}
	if s.workload != Model {
		s.examiners, s.examinesRecords = 0, false
	}
}

// bystanderPace is how many times as long that producer and consumer pause under Transactions.
const bystanderPace = 8

// pause is the time between two operations of an actor.
func (a *actor) pause() time.Duration {
	switch a.role.(type) {
	case *idempotent, *consumer:
		if a.run.shape.workload == Transactions {
			return bystanderPace * a.run.shape.think
		}
	}
	return a.run.shape.think
}
