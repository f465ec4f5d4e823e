package txn

import (
	"iter"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator/txn/record"
	"odradek/core/kafka"
)

// describe handles a DescribeTransactions (KIP-664). For a prepared transaction it lists only the
// partitions that have no marker yet.
func (c *Coordinator) describe(q *kmsg.DescribeTransactionsRequest) kmsg.Response {
	response := kmsg.NewPtrDescribeTransactionsResponse()
	response.Version = q.Version
	for _, id := range q.TransactionalIDs {
		state := kmsg.NewDescribeTransactionsResponseTransactionState()
		state.TransactionalID = id
		e, known := c.ids.Get(id)
		if !known {
			state.ErrorCode = int16(kafka.ErrTransactionalIDNotFound)
			response.TransactionStates = append(response.TransactionStates, state)
			continue
		}
		v := e.value
		state.State, state.TimeoutMillis, state.StartTimestamp = v.State.String(), v.TimeoutMs,
			int64(v.Begun)
		state.ProducerID, state.ProducerEpoch = int64(v.ProducerID), int16(v.Epoch)
		state.Topics = e.unmarkedTopics()
		response.TransactionStates = append(response.TransactionStates, state)
	}
	return response
}

func (e *entry) unmarkedTopics() (topics []kmsg.DescribeTransactionsResponseTransactionStateTopic) {
	for i, p := range e.value.Partitions {
		if e.marked != nil && e.marked[i] {
			continue
		}
		if n := len(topics); n == 0 || topics[n-1].Topic != p.Topic {
			topics = append(topics, kmsg.DescribeTransactionsResponseTransactionStateTopic{Topic: p.Topic})
		}
		last := &topics[len(topics)-1]
		last.Partitions = append(last.Partitions, int32(p.Partition))
	}
	return topics
}

// list handles a ListTransactions, filtered by state, producer ID and duration (KIP-664, KIP-994).
// The caller applies the ID pattern, because matching can be slow.
func (c *Coordinator) list(q *kmsg.ListTransactionsRequest) kmsg.Response {
	response := kmsg.NewPtrListTransactionsResponse()
	response.Version = q.Version
	states := setOf(q.StateFilters)
	producers := setOf(q.ProducerIDFilters)
	for id, e := range c.ids.Entries() {
		v := e.value
		duration := int64(c.moment.Wall - v.Begun)
		if len(q.StateFilters) > 0 && !states[v.State.String()] ||
			len(q.ProducerIDFilters) > 0 && !producers[int64(v.ProducerID)] ||
			q.Version >= 1 && q.DurationFilterMillis >= 0 && duration <= q.DurationFilterMillis {
			continue
		}
		state := kmsg.NewListTransactionsResponseTransactionState()
		state.TransactionalID, state.ProducerID = id, int64(v.ProducerID)
		state.TransactionState = v.State.String()
		response.TransactionStates = append(response.TransactionStates, state)
	}
	return response
}

func setOf[T comparable](list []T) map[T]bool {
	set := make(map[T]bool, len(list))
	for _, element := range list {
		set[element] = true
	}
	return set
}

// Stored yields the state of each transactional ID, for inspection. The caller must not modify it.
func (c *Coordinator) Stored() iter.Seq2[string, *record.Value] {
	return func(yield func(string, *record.Value) bool) {
		for id, e := range c.ids.Entries() {
			if !yield(id, e.value) {
				return
			}
		}
	}
}
