package shape

// The workload names. Package campaign documents them.
const (
	Mixed        = "mixed"
	Transactions = "transactions"
	Model        = "model"
	Replication  = "replication"
	Failover     = "failover"
)

// IsMixed reports whether the run draws from all that there is.
func (s *Shape) IsMixed() bool { return s.Workload == "" || s.Workload == Mixed }

// thinOut leaves a run of a narrow workload one producer and one consumer without transactions,
// who share the brokers' journals and shards with the others.
func (s *Shape) thinOut() {
	s.IdempotentProducers, s.PlainProducers, s.Consumers, s.FrameFuzzers, s.Probers = 1, 0, 1, 0, 0
	s.LongValues, s.LosesJournal = false, false
	if s.Workload == Failover {
		s.FaultDuration /= 8
	}
	if s.Workload != Model {
		s.ModelClients, s.ModelRecordsOnly = 0, false
	}
}
