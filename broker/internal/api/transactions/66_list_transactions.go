package transactions

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/coordination"
	"odradek/broker/internal/session"
	"odradek/core/coordinator/txn/record"
	"odradek/core/kafka"
	"odradek/core/pattern"
	"odradek/core/task"
)

// ListTransactions (key 66) lists the transactional IDs that this broker coordinates, and returns
// each unknown state filter once. It fails with COORDINATOR_LOAD_IN_PROGRESS while any coordinator
// loads. Source: KIP-664.
//
// Version 1 adds a duration filter (KIP-994). Version 2 adds a transactional ID pattern (KIP-1152).
func (h *Handler) listTransactions(t *task.Task, q *session.Request,
	body *kmsg.ListTransactionsRequest) kmsg.Response {
	response := kmsg.NewPtrListTransactionsResponse()
	var wanted pattern.Pattern
	patterned := body.TransactionalIDPattern != nil && *body.TransactionalIDPattern != ""
	if patterned {
		var reason string
		if wanted, reason = pattern.Compile(*body.TransactionalIDPattern); reason != "" {
			response.ErrorCode = int16(kafka.ErrInvalidRegularExpression)
			return response
		}
	}
	distinct, _ := coordination.Distinct(body.StateFilters)
	for _, state := range distinct {
		if !slices.Contains(record.States(), state) {
			response.UnknownStateFilters = append(response.UnknownStateFilters, state)
		}
	}
	from := q.Client()
	results := make([]listing, h.World.Shards.Count())
	h.shards.OnAll(t, "ListTransactions at the coordinators",
		func(t *task.Task, owner *Handler) {
			all := &results[owner.Index()]
			for _, c := range owner.router.CoordinatorsOf(&owner.router.Kinds.Transaction) {
				result, rejected := c.Call(t, from, body)
				switch rejected {
				case kafka.None:
					item := result.(*kmsg.ListTransactionsResponse)
					all.parts = append(all.parts, item.TransactionStates)
					all.count += len(item.TransactionStates)
				case kafka.ErrNotCoordinator: // leadership has moved
				default:
					all.code = rejected
				}
			}
		})
	count := 0
	for _, result := range results {
		if result.code != kafka.None {
			response.ErrorCode = int16(result.code)
			return response
		}
		count += result.count
	}
	response.TransactionStates = slices.Grow(response.TransactionStates, count)
	for _, result := range results {
		for _, part := range result.parts {
			response.TransactionStates = append(response.TransactionStates, part...)
			t.Pace(len(part))
		}
	}
	if patterned {
		h.World.OnWorker(t, func() { // on a worker thread, because matching may be slow
			response.TransactionStates = slices.DeleteFunc(response.TransactionStates,
				func(item kmsg.ListTransactionsResponseTransactionState) bool {
					return !wanted.Matches(item.TransactionalID)
				})
		})
	}
	return response
}

// listing has the transactional IDs of a shard, in one part for each coordinator.
type listing struct {
	parts [][]kmsg.ListTransactionsResponseTransactionState
	count int
	code  kafka.ErrorCode
}
