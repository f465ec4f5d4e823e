package shape

// The workload names. Package campaign documents them.
const (
	Mixed        = "mixed"
	Transactions = "transactions"
	Model        = "model"
	Replication  = "replication"
	Failover     = "failover"
	Queues       = "queues"
	Disks        = "disks"
	IOErrors     = "io-errors"
	Races        = "races"
	Requests     = "requests"
	LostWrites   = "lost-writes"
	Tiered       = "tiered"
	Healing      = "healing"
)

// IsMixed reports whether the run uses the Mixed workload.
func (s *Shape) IsMixed() bool { return s.Workload == "" || s.Workload == Mixed }

// reduceClients reduces a focused workload's background load to one non-transactional producer and
// one consumer, which share journals and shards with the other clients.
func (s *Shape) reduceClients() {
	s.IdempotentProducers, s.PlainProducers, s.Consumers, s.FrameFuzzers, s.Probers = 1, 0, 1, 0, 0
	s.LongValues, s.LosesJournal = false, false
	if s.Workload == Failover {
		s.FaultDuration /= 8
	}
	if s.Workload != Model {
		s.ModelClients, s.ModelRecordsOnly = 0, false
	}
}
