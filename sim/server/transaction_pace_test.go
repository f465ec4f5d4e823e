package server_test

import (
	"fmt"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/sim/client"
)

// A transaction may have to wait for the previous one to complete, but must not wait much longer
// than that, even if the coordinator is not on the partition leader's broker. The times are
// simulated and deterministic.
func TestTheNextTransactionDoesNotWaitLong(t *testing.T) {
	suite.LongOnly(t)
	c := newCluster(t, 7, false)
	c.world.RunFor(5 * time.Second)
	// longest holds the highest mean transaction time, keyed by whether the coordinator was remote.
	longest := map[bool]time.Duration{}
	c.run(time.Minute, func(on *task.Task, w *env.World, of *client.Client) {
		for i := range 8 {
			id := fmt.Sprint("id-", i)
			took := c.transact(on, w, of, id)
			remote := of.TransactionCoordinator(on, id, 4).Broker() != of.Leader(on, c.topic).Broker()
			longest[remote] = max(longest[remote], took)
		}
	})
	if near, far := longest[false], longest[true]; far == 0 || far > 3*near/2 {
		t.Errorf("a transaction takes %v beside its coordinator, and %v away from it", near, far)
	}
	c.end()
}

// transact commits consecutive transactions and returns their mean duration.
func (c *ordersCluster) transact(on *task.Task, w *env.World, of *client.Client,
	id string) time.Duration {
	const transactions = 20
	p := initTransactions(on, of, id)
	start := on.Now()
	for range transactions {
		c.produceInTransaction(on, of, p, w.Clock.Wall())
		c.commitTransaction(on, of, p)
	}
	return on.Now().Since(start) / transactions
}
