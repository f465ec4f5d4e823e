package franz

import (
	"context"
	"errors"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway"
	"odradek/client/gateway/calls"
)

// Probe checks whether the brokers that a process depends on serve requests. It has its own
// connections, so another goroutine can use it while the gateway's owner is blocked in a call.
type Probe struct {
	gateway *Gateway
	client  *kgo.Client
}

// NewProbe returns a probe without connecting. It needs only the permission to read the group and
// the partitions that it checks.
func (g *Gateway) NewProbe() (*Probe, error) {
	client, err := g.newClient()
	if err != nil {
		return nil, err
	}
	return &Probe{g, client}, nil
}

// Close closes the probe's connections.
func (p *Probe) Close() { p.client.Close() }

// Check contacts the group's coordinator and the partitions' leaders. It returns the partitions
// that no leader serves, with the causes, and an error if no coordinator serves the group. It
// blocks for a little more than one request timeout at most.
func (p *Probe) Check(
	ctx context.Context, group string, partitions []gateway.TopicPartition,
) (failed map[gateway.TopicPartition]error, err error) {
	ctx, cancel := context.WithTimeout(ctx, p.gateway.Timeout*3/5)
	defer cancel()
	var checks sync.WaitGroup
	checks.Go(func() { err = p.checkCoordinator(ctx, group) })
	if len(partitions) > 0 {
		failed = p.checkLeaders(ctx, partitions)
	}
	checks.Wait()
	return failed, err
}

func (p *Probe) checkCoordinator(ctx context.Context, group string) error {
	request := &kmsg.OffsetFetchRequest{Group: group, Topics: []kmsg.OffsetFetchRequestTopic{}}
	response, err := request.RequestWith(ctx, p.client)
	if err == nil {
		err = kerr.ErrorForCode(response.ErrorCode)
	}
	if errors.Is(err, kerr.GroupIDNotFound) {
		return nil
	}
	return err
}

func (p *Probe) checkLeaders(
	ctx context.Context, partitions []gateway.TopicPartition,
) map[gateway.TopicPartition]error {
	request := calls.HighWatermarkRequest(partitions)
	request.TimeoutMillis = 0 // kgo would add it to the time after which a broker counts as silent
	failed := map[gateway.TopicPartition]error{}
	for _, shard := range p.client.RequestSharded(ctx, request) {
		if shard.Err != nil {
			for _, t := range shard.Req.(*kmsg.ListOffsetsRequest).Topics {
				for _, partition := range t.Partitions {
					failed[at(t.Topic, partition.Partition)] = shard.Err
				}
			}
			continue
		}
		for _, t := range shard.Resp.(*kmsg.ListOffsetsResponse).Topics {
			for _, partition := range t.Partitions {
				if err := kerr.ErrorForCode(partition.ErrorCode); err != nil {
					failed[at(t.Topic, partition.Partition)] = err
				}
			}
		}
	}
	return failed
}
