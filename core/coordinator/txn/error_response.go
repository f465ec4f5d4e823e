package txn

import (
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Reject returns the response for a request that fails as a whole, because the coordinator has
// moved, is loading or could not write. The position of the error code depends on the API.
func Reject(q kmsg.Request, code kafka.ErrorCode) kmsg.Response {
	r := q.ResponseKind()
	switch r := r.(type) {
	case *kmsg.InitProducerIDResponse:
		r.ErrorCode = int16(code)
		r.ProducerID, r.ProducerEpoch = int64(kafka.NoProducerID), int16(kafka.NoProducerEpoch)
	case *kmsg.AddPartitionsToTxnResponse:
		return Added(q.(*kmsg.AddPartitionsToTxnRequest),
			func(string, int32) kafka.ErrorCode { return code })
	case *kmsg.EndTxnResponse:
		r.ErrorCode = int16(code)
		r.ProducerID, r.ProducerEpoch = int64(kafka.NoProducerID), int16(kafka.NoProducerEpoch)
	case *kmsg.ListTransactionsResponse:
		r.ErrorCode = int16(code)
	case *kmsg.DescribeTransactionsResponse:
		for _, id := range q.(*kmsg.DescribeTransactionsRequest).TransactionalIDs {
			state := kmsg.NewDescribeTransactionsResponseTransactionState()
			state.TransactionalID, state.ErrorCode = id, int16(code)
			r.TransactionStates = append(r.TransactionStates, state)
		}
	}
	r.SetVersion(q.GetVersion())
	return r
}
