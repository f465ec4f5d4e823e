package observe

import (
	"maps"
	"slices"

	"odradek/core/base/readable"
	"odradek/core/coordinator/txn"
	"odradek/core/coordinator/txn/record"
)

// transactionView is the last replicated state of a transactional ID.
type transactionView struct {
	record.Value
	coordinator *coordinatorView
}

// Transactions returns the state of every transactional ID, sorted by ID.
func (o *Observer) Transactions() []Transaction {
	transactions := []Transaction{}
	for _, id := range slices.Sorted(maps.Keys(o.transactions)) {
		t, _ := o.Transaction(id)
		transactions = append(transactions, t)
	}
	return transactions
}

// Transaction returns the state of a transactional ID.
func (o *Observer) Transaction(id string) (Transaction, bool) {
	view := o.transactions[id]
	if view == nil {
		return Transaction{}, false
	}
	t := Transaction{
		ID:            id,
		Coordinator:   o.coordinatorName(view.coordinator),
		State:         view.State.String(),
		ProducerID:    int64(view.ProducerID),
		ProducerEpoch: int16(view.Epoch),
		Partitions:    []string{},
	}
	for _, p := range view.Partitions {
		t.Partitions = append(t.Partitions, partitionName(p.Topic, p.Partition))
	}
	return t, true
}

func sampleTransactions(o *Observer, c *coordinatorView, machine *txn.Coordinator) {
	current := map[string]*transactionView{}
	for id, value := range machine.Stored() {
		current[id] = &transactionView{Value: *value, coordinator: c}
	}
	c.whenReplicated(func() {
		for _, id := range slices.Sorted(maps.Keys(current)) {
			if before := o.transactions[id]; before != nil {
				o.narrateTransaction(readable.Line(id), before, current[id])
			}
		}
		maps.DeleteFunc(o.transactions, func(_ string, view *transactionView) bool {
			return view.coordinator.Partition == c.Partition
		})
		maps.Copy(o.transactions, current)
	})
}

// narrateTransaction reports the decision, after which the outcome cannot change.
func (o *Observer) narrateTransaction(id string, before, now *transactionView) {
	actor := now.coordinator.node.Name()
	if before.coordinator.node != now.coordinator.node {
		o.narrate(KindTransaction, actor, "becomes the coordinator of transactional ID %s", id)
	}
	if before.State != record.Ongoing {
		return
	}
	switch now.State {
	case record.PrepareCommit, record.CompleteCommit:
		o.narrate(KindTransaction, actor, "decides to commit the transaction of %s", id)
	case record.PrepareAbort, record.CompleteAbort:
		cause := ""
		if int64(now.Updated-before.Begun) >= int64(before.TimeoutMs) {
			cause = ", which has timed out"
		}
		o.narrate(KindTransaction, actor, "decides to abort the transaction of %s%s", id, cause)
	}
}
