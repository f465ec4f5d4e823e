package clients

import (
	"odradek/broker"
	"odradek/broker/coordinators"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check/transactions"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
)

// The code in txn_*.go is the transaction workload: transactional producers that commit, abort,
// time out and fence each other, and consume-transform-produce clients. Each scan checks the
// committed records and offsets with jepsen/check/transactions.

// workload is the state that the transactional clients of a run share.
type workload struct {
	harness.NopWorkload
	transactors []*txnProducer
	// transactedID and derivedID identify the two topics. Each is zero until its topic exists.
	transactedID, derivedID kafka.TopicID
	// attempts are all transactions, in the order in which they began.
	attempts []*attempt
	// committedReads are the read_committed fetches made while transactions were open.
	committedReads []transactions.Read
	// checked is the history of the last check, or nil.
	checked *transactions.History
	// uses holds the transactional IDs.
	uses map[string]idUse
}

// AddTransactions adds the transactional clients of a run, if it has any.
func AddTransactions(r *harness.Run) harness.Workload {
	w := &workload{uses: map[string]idUse{}}
	r.Ledger.Ignore(func(name string) bool { return name == transacted || name == derived })
	r.AddActors(r.Shape.TxnProducers, "txn-producer", w.newTransactor)
	r.AddActors(r.Shape.Transformers, "transformer", w.newTransformer)
	if r.Shape.TxnProducers > 0 || r.Shape.Nodes > 1 { // cluster scenarios use transactions too
		r.OnEvent(aimFaults)
	}
	return w
}

// aimFaults lets the simulator inject a fault right after a node has written transactional records,
// markers or transaction state.
func aimFaults(n *harness.Node, e harness.Event) {
	switch e.Kind {
	case broker.Appends:
		if n.Run.Shape.Nodes < 2 {
			n.HasUnreplicated() // lets a fault follow the append; in cluster runs the harness does this
		}
		if e.Subject == transacted || e.Subject == derived {
			n.HasWritten()
		}
	case coordinators.Writes:
		if e.Subject == kafka.TransactionStateTopic {
			n.HasWritten()
		}
	case broker.EndsTransaction:
		n.HasWritten()
	}
}

// Verify implements harness.Workload.
func (w *workload) Verify(t *task.Task, _ *chance.Stream, a *harness.Actor) {
	v := &verifier{Actor: a, shared: w}
	v.checkTransactions(t)
}

// transactedPartition returns a partition of the transacted topic.
func (w *workload) transactedPartition(partition int32) kafka.TopicPartition {
	return kafka.TopicPartition{Topic: w.transactedID, Partition: kafka.Partition(partition)}
}

// DrawTransactions chooses the numbers of transactional clients. Runs that may lose acknowledged
// records have none, since outcomes could not be checked.
func DrawTransactions(s *shape.Shape) {
	draw := chance.New(s.Seed, "transactors")
	if s.BackgroundFlush || s.BitRot || s.Takeover != 0 || s.LosesJournal || s.RandomSettings ||
		s.Workload == shape.Queues {
		return
	}
	oneIn := uint64(2)
	if s.IsMixed() {
		oneIn = s.Odds(transactorsOneIn)
	} else if s.Workload == shape.Transactions || s.Workload == shape.Model {
		oneIn = 1
	}
	if !draw.OneIn(oneIn) {
		return
	}
	if s.TxnProducers = 1 + int(draw.Below(3)); !s.IsMixed() {
		s.TxnProducers = max(2, s.TxnProducers)
	}
	// The settings of the group fuzzer would keep transformers out of their group.
	if more := chance.New(s.Seed, "transformers"); s.GroupFuzzers == 0 && more.OneIn(2) {
		s.Transformers = 1 + int(more.Below(2))
	}
}
