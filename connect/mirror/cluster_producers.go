package mirror

import (
	"cmp"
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

// producerCache holds the results of TransactionalID and MayHaveWorkers.
type producerCache struct {
	sync.Mutex
	ids    map[int64]string
	groups map[string]bool
}

// TransactionalID returns the transactional ID of a producer. It returns "" if the producer ID is
// no longer in use, the client may not describe it, or the brokers are older than Kafka 3.0.
func (c *cluster) TransactionalID(ctx context.Context, producer int64) (string, error) {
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
		c.producers.groups = nil
	}
	c.producers.ids[producer] = id
	return id, nil
}

// ClearProducers empties the cache, so that a new permission takes effect.
func (c *cluster) ClearProducers() {
	c.producers.Lock()
	defer c.producers.Unlock()
	c.producers.ids = nil
	c.producers.groups = nil
}

// MayHaveWorkers returns false if the cluster is known to have neither a worker group of a name nor
// its default config topic.
func (c *cluster) MayHaveWorkers(ctx context.Context, group string) (bool, error) {
	c.producers.Lock()
	defer c.producers.Unlock()
	if exists, cached := c.producers.groups[group]; cached {
		return exists, nil
	}
	exists, err := c.findWorkers(ctx, group)
	if err != nil {
		return false, err
	}
	if c.producers.groups == nil {
		c.producers.groups = map[string]bool{}
	}
	c.producers.groups[group] = exists
	return exists, nil
}

func (c *cluster) findWorkers(ctx context.Context, group string) (bool, error) {
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: new(group + "-configs")}}
	response, err := request.RequestWith(ctx, c.Client)
	if err != nil {
		return false, err
	}
	for _, topic := range response.Topics {
		if topic.ErrorCode == 0 || topic.ErrorCode == kerr.TopicAuthorizationFailed.Code {
			return true, nil
		}
	}
	described, err := c.Admin.DescribeGroups(ctx, group)
	switch err = cmp.Or(err, described[group].Err); {
	case errors.Is(err, kerr.GroupAuthorizationFailed):
		return true, nil
	case errors.Is(err, kerr.GroupIDNotFound):
		return false, nil
	}
	return described[group].State != "Dead" && described[group].ProtocolType != "consumer", err
}

// findProducer queries each broker. It fails only if a retry could find the producer.
func (c *cluster) findProducer(ctx context.Context, producer int64) (_ string, failure error) {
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
