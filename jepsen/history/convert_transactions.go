package history

import (
	"fmt"

	"odradek/core/kafka"
	"odradek/jepsen/check"
	"odradek/jepsen/check/transactions"
)

// addTransactions converts Conversion.Transactions, except for the offsets of groups.
func (c *converter) addTransactions(h *transactions.History) {
	declare := c.declarer(h.Names, Rules{Stale: true})
	for i := range h.Transactions {
		c.addTransaction(&h.Transactions[i], fmt.Sprint("txn-", i+1), declare)
	}
	for _, r := range h.Reads {
		call := func(e *Event) {
			e.Isolation = ReadCommitted
			e.Offset = optional(r.From)
		}
		c.add(r.Operation, Poll, declare(r.Partition), call, func(e *Event) {
			e.Records = recordsFrom(r.Records, r.From)
		})
	}
	// These scans follow all other operations, and need not be numbered.
	for _, s := range h.Scans {
		call := func(e *Event) { e.Isolation = ReadCommitted }
		c.add(atEnd(s.Process), Scan, declare(s.Partition), call, func(e *Event) {
			e.Records = recordsFrom(s.Records, 0)
			e.Stable = optional(s.Stable)
			e.End = optional(s.End)
		})
	}
}

// addTransaction lets each send span the whole transaction, because the source does not record the
// Produce requests. A client commits only after all of its sends were acknowledged.
func (c *converter) addTransaction(t *transactions.Transaction, name string,
	declare func(kafka.TopicPartition) location) {
	if len(t.Records) == 0 {
		return
	}
	send := check.Operation{Process: t.Process, Call: t.Begun, Return: check.Never}
	if t.Outcome == check.OK {
		send.Outcome = check.OK
		send.Return = t.Call
	}
	for _, record := range t.Records {
		c.add(send, Send, declare(record.Partition), func(e *Event) {
			e.Values = []string{hashText(record.Hash)}
			e.Txn = name
		}, nil)
	}
	if t.Call != check.Never {
		c.add(t.Operation, Commit, location{}, func(e *Event) { e.Txn = name }, nil)
	}
}
