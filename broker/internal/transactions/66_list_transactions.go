package transactions

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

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
	for _, state := range body.StateFilters {
		if !slices.Contains(record.States(), state) &&
			!slices.Contains(response.UnknownStateFilters, state) {
			response.UnknownStateFilters = append(response.UnknownStateFilters, state)
		}
	}
	from := q.Client()
	results := make([]kmsg.ListTransactionsResponse, h.World.Shards.Count())
	h.shards.OnAll(t, "ListTransactions at the coordinators",
		func(t *task.Task, owner *Handler) {
			all := &results[owner.Index()]
			for _, c := range owner.router.CoordinatorsOf(&owner.router.Kinds.Transaction) {
				result, rejected := c.Call(t, from, body)
				switch rejected {
				case kafka.None:
					item := result.(*kmsg.ListTransactionsResponse)
					all.TransactionStates = append(all.TransactionStates, item.TransactionStates...)
				case kafka.ErrNotCoordinator: // leadership has moved
				default:
					all.ErrorCode = int16(rejected)
				}
			}
		})
	for i := range results {
		if results[i].ErrorCode != 0 {
			response.ErrorCode, response.TransactionStates = results[i].ErrorCode, nil
			return response
		}
		response.TransactionStates = append(response.TransactionStates, results[i].TransactionStates...)
	}
	if patterned {
		h.World.Beside(t, func() { // on a worker thread, because matching may be slow
			response.TransactionStates = slices.DeleteFunc(response.TransactionStates,
				func(item kmsg.ListTransactionsResponseTransactionState) bool {
					return !wanted.Matches(item.TransactionalID)
				})
		})
	}
	return response
}
