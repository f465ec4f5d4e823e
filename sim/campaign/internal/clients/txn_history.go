package clients

import (
	"cmp"
	"slices"

	"odradek/core/kafka"
	"odradek/jepsen/check/transactions"
	"odradek/sim/campaign/internal/harness"
)

// history returns the transactions and reads so far.
func (w *workload) history() *transactions.History {
	h := &transactions.History{
		Reads: slices.Clone(w.committedReads),
		Names: map[kafka.TopicID]string{w.transactedID: transacted, w.derivedID: derived},
	}
	for _, one := range w.attempts {
		h.Transactions = append(h.Transactions, one.Transaction)
	}
	return h
}

// HistoryOf returns the transactions of a run as they were last checked, or else all of them,
// without scans. It returns nil if the workloads do not include the transactional one.
func HistoryOf(workloads []harness.Workload) *transactions.History {
	for _, one := range workloads {
		if w, ok := one.(*workload); ok {
			return cmp.Or(w.checked, w.history())
		}
	}
	return nil
}
