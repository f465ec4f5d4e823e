package admin

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
)

// quorumRetryInterval is the backoff between DescribeQuorum requests.
const quorumRetryInterval = 200 * time.Millisecond

// Probe queries the disks and the quorum through all unfenced brokers concurrently. The client's
// first seed broker must be the source of h.
//
// Metadata alone is not enough: without a quorum, nothing fences dead brokers. Each request goes to
// a specific broker, because kgo might otherwise choose one that hangs.
func (h *Health) Probe(ctx context.Context, client *kgo.Client, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var all sync.WaitGroup
	for _, b := range h.Brokers {
		if b.Unfenced {
			all.Go(func() { b.Unreachable = b.probe(ctx, client.Opts()) })
		}
	}
	h.Quorum = probeQuorum(ctx, client.SeedBrokers()[0])
	all.Wait()
	for _, b := range h.Brokers {
		if h.Quorum.State == nil && b.Quorum.State != nil {
			h.Quorum = b.Quorum
		}
	}
}

func (b *BrokerHealth) probe(ctx context.Context, options []kgo.Opt) error {
	address := net.JoinHostPort(b.Endpoint.Host, fmt.Sprint(b.Endpoint.Port))
	client, err := kgo.NewClient(append(slices.Clip(options), kgo.SeedBrokers(address),
		kgo.WithContext(ctx))...)
	if err != nil {
		return err
	}
	defer client.Close()
	broker := client.SeedBrokers()[0]
	q := kmsg.NewPtrDescribeLogDirsRequest()
	q.Topics = []kmsg.DescribeLogDirsRequestTopic{} // nil would list every partition
	response, err := q.RequestWith(ctx, broker)
	if err != nil && ctx.Err() != nil {
		return errors.New("timed out")
	} else if err != nil {
		return err
	}
	for _, dir := range response.Dirs {
		if dir.TotalBytes > 0 {
			b.DiskFull = new(b.hasFullDisk() || dir.UsableBytes == 0)
		}
	}
	b.Quorum = probeQuorum(ctx, broker)
	return nil
}

// QuorumProbe is the result of DescribeQuorum. It is zero if the caller is not authorized.
type QuorumProbe struct {
	State *QuorumState
	Lost  bool
}

func probeQuorum(ctx context.Context, broker kmsg.Requestor) QuorumProbe {
	for {
		r, err := describeQuorumRequest().RequestWith(ctx, broker)
		if err == nil && kafka.ErrorCode(r.ErrorCode) == kafka.ErrClusterAuthorizationFailed {
			return QuorumProbe{}
		}
		if err == nil && len(r.Topics) == 1 && len(r.Topics[0].Partitions) == 1 &&
			r.Topics[0].Partitions[0].ErrorCode == 0 {
			return QuorumProbe{State: &r.Topics[0].Partitions[0]}
		}
		select {
		case <-ctx.Done():
			return QuorumProbe{Lost: true}
		case <-time.After(quorumRetryInterval): // an election may be in progress
		}
	}
}
