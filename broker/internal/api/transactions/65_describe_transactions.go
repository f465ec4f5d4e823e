package transactions

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/coordination"
	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/task"
)

// repeatedStatesMax limits the partitions returned for duplicate transactional IDs, so that a small
// request cannot exhaust memory. Further duplicates fail with INVALID_REQUEST.
const repeatedStatesMax = 1 << 19

// DescribeTransactions (key 65) returns the state of transactional IDs. Source: KIP-664.
func (h *Handler) describeTransactions(t *task.Task, q *session.Request,
	body *kmsg.DescribeTransactionsRequest) kmsg.Response {
	ids, _ := coordination.Distinct(body.TransactionalIDs)
	response := kmsg.NewPtrDescribeTransactionsResponse()
	states := make([]kmsg.DescribeTransactionsResponseTransactionState, len(ids))
	h.router.SendEach(t, q, &h.router.Kinds.Transaction, ids, func(indexes []int) kmsg.Request {
		part := *body
		part.TransactionalIDs = coordination.Pick(ids, indexes)
		return &part
	}, func(result kmsg.Response, indexes []int) {
		for i, index := range indexes {
			states[index] = result.(*kmsg.DescribeTransactionsResponse).TransactionStates[i]
			if ids[index] == "" {
				states[index].ErrorCode = int16(kafka.ErrInvalidRequest)
			}
		}
	})
	response.TransactionStates = withDuplicates(body.TransactionalIDs, states)
	return response
}

// withDuplicates returns the states in request order, including duplicates.
func withDuplicates(ids []string, states []kmsg.DescribeTransactionsResponseTransactionState) (
	all []kmsg.DescribeTransactionsResponseTransactionState) {
	if len(ids) == len(states) {
		return states
	}
	named, again := map[string]int{}, 0
	for i := range states {
		named[states[i].TransactionalID] = i
	}
	seen := map[string]bool{}
	for _, id := range ids {
		state := states[named[id]]
		if seen[id] {
			for _, topic := range state.Topics {
				again += len(topic.Partitions)
			}
			if again > repeatedStatesMax {
				state = kmsg.NewDescribeTransactionsResponseTransactionState()
				state.TransactionalID, state.ErrorCode = id, int16(kafka.ErrInvalidRequest)
			}
		}
		seen[id] = true
		all = append(all, state)
	}
	return all
}
