package txn

import (
	"math"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator/txn/record"
	"odradek/core/kafka"
)

// initProducerID handles an InitProducerId. It bumps the epoch, which fences the previous producer.
// An open transaction is aborted first, and the request gets CONCURRENT_TRANSACTIONS until the
// abort completes. A producer that is recovering from an error sends its current ID and epoch, and
// gets a new epoch only if no other producer has fenced it (KIP-360).
func (c *Coordinator) initProducerID(q *kmsg.InitProducerIDRequest) (*record.Value, kmsg.Response) {
	response := kmsg.NewPtrInitProducerIDResponse()
	response.Version = q.Version
	response.ProducerID, response.ProducerEpoch = int64(kafka.NoProducerID),
		int16(kafka.NoProducerEpoch)
	next, code := c.initProducer(q)
	switch {
	case code != kafka.None:
		response.ErrorCode = int16(code)
	default:
		response.ProducerID, response.ProducerEpoch = int64(next.ProducerID), int16(next.Epoch)
	}
	return next, response
}

func (c *Coordinator) initProducer(q *kmsg.InitProducerIDRequest) (*record.Value, kafka.ErrorCode) {
	if q.TransactionTimeoutMillis <= 0 ||
		int64(q.TransactionTimeoutMillis) > c.options.Settings().TimeoutMaxMs {
		return nil, kafka.ErrInvalidTransactionTimeout
	}
	v := c.valueOf(*q.TransactionalID)
	if v == nil {
		if !c.memory.admits(*q.TransactionalID) {
			return nil, kafka.ErrThrottlingQuotaExceeded
		}
		return c.newProducerID(q,
			&record.Value{ProducerID: kafka.NoProducerID, Epoch: kafka.NoProducerEpoch})
	}
	resumes, epoch := q.ProducerID >= 0, kafka.ProducerEpoch(q.ProducerEpoch)
	isCurrent := kafka.ProducerID(q.ProducerID) == v.ProducerID
	isPrevious := kafka.ProducerID(q.ProducerID) == v.PreviousProducerID && exhausted(epoch)
	switch {
	case v.State.Prepared():
		return nil, kafka.ErrConcurrentTransactions
	case resumes && !isCurrent && !isPrevious:
		return nil, kafka.ErrProducerFenced
	case v.State == record.Ongoing:
		return c.fence(v), kafka.ErrConcurrentTransactions
	case exhausted(v.Epoch) && (!resumes || epoch == v.Epoch):
		return c.newProducerID(q, v)
	}
	next := c.emptyState(q, v)
	switch {
	case !resumes:
		next.Epoch, next.LastEpoch = v.Epoch+1, kafka.NoProducerEpoch
	case isCurrent && epoch == v.Epoch:
		next.Epoch, next.LastEpoch = v.Epoch+1, v.Epoch
	case epoch == v.LastEpoch: // a retry after a lost response
	default:
		return nil, kafka.ErrProducerFenced
	}
	return next, kafka.None
}

// emptyState returns a copy of v in the Empty state, with the request's transaction timeout.
func (c *Coordinator) emptyState(q *kmsg.InitProducerIDRequest, v *record.Value) *record.Value {
	next := *v
	next.State, next.Partitions, next.Begun = record.Empty, nil, kafka.NoTimestamp
	next.TimeoutMs, next.Updated = q.TransactionTimeoutMillis, c.moment.Wall
	next.NextProducerID = kafka.NoProducerID
	return &next
}

// newProducerID assigns a fresh producer ID. If none is available it returns
// COORDINATOR_LOAD_IN_PROGRESS, which even old clients retry.
func (c *Coordinator) newProducerID(q *kmsg.InitProducerIDRequest, v *record.Value) (*record.Value,
	kafka.ErrorCode) {
	id, ok := c.options.ProducerID()
	if !ok {
		return nil, kafka.ErrCoordinatorLoadInProgress
	}
	next := c.emptyState(q, v)
	next.PreviousProducerID, next.ProducerID, next.Epoch = v.ProducerID, id, 0
	next.LastEpoch = kafka.NoProducerEpoch
	if q.ProducerID >= 0 {
		next.LastEpoch = v.Epoch
	}
	return next, kafka.None
}

// fence aborts an open transaction under an epoch that no client receives, so that the producer's
// later requests are rejected.
func (c *Coordinator) fence(v *record.Value) *record.Value {
	next := *v
	next.State, next.Updated = record.PrepareAbort, c.moment.Wall
	next.LastEpoch, next.Version = kafka.NoProducerEpoch, c.options.Settings().Version
	next.Epoch = min(v.Epoch, math.MaxInt16-1) + 1
	return &next
}
