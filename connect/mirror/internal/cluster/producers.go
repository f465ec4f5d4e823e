package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// producersMax bounds producerCache.
const producersMax = 4096

// producerCache holds the results of TransactionalID.
type producerCache struct {
	sync.Mutex
	ids map[int64]string
}

// TransactionalID returns the transactional ID of a producer. It returns "" if the producer ID is
// no longer in use, the client may not describe it, or the brokers are older than Kafka 3.0.
func (c *Cluster) TransactionalID(ctx context.Context, producer int64) (string, error) {
	c.producers.Lock()
	defer c.producers.Unlock()
	if id, cached := c.producers.ids[producer]; cached {
		return id, nil
	}
	id, err := c.findProducer(ctx, producer)
	if err != nil {
		return "", err
	}
	if c.producers.ids == nil || len(c.producers.ids) == producersMax {
		c.producers.ids = map[int64]string{}
	}
	c.producers.ids[producer] = id
	return id, nil
}

// findProducer queries each broker. It fails only if a retry could find the producer.
func (c *Cluster) findProducer(ctx context.Context, producer int64) (_ string, failure error) {
	for _, broker := range c.brokers {
		request := kmsg.NewPtrListTransactionsRequest()
		request.ProducerIDFilters = []int64{producer}
		response, err := c.request(ctx, broker.NodeID, request)
		if err == nil {
			listed := response.(*kmsg.ListTransactionsResponse)
			for _, state := range listed.TransactionStates {
				if state.ProducerID == producer {
					return state.TransactionalID, nil
				}
			}
			err = kerr.ErrorForCode(listed.ErrorCode)
		}
		_, network := errors.AsType[net.Error](err)
		if network || kgo.IsRetryableBrokerErr(err) || kerr.IsRetriable(err) {
			failure = fmt.Errorf("list the transactions of broker %d: %w: %w", broker.NodeID, err,
				kerr.CoordinatorNotAvailable)
		}
	}
	return "", errors.Join(failure, ctx.Err())
}
