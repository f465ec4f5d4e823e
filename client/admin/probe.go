package admin

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/protocol/dirstate"
	"odradek/netio/wait"
)

const (
	// quorumRetryInterval is the backoff between DescribeQuorum requests.
	quorumRetryInterval = 200 * time.Millisecond
	// fencedTimeout limits the probe of a fenced broker, which is probably down.
	fencedTimeout = time.Second
)

// Probe queries the disks, partition leaders and quorum through all brokers concurrently. The
// client's first seed broker must be the broker whose metadata h was read from.
//
// Metadata alone is not enough: without a quorum, nothing fences dead brokers. Each request goes to
// a specific broker, because kgo might otherwise choose one that hangs.
func (h *Health) Probe(ctx context.Context, client *kgo.Client, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var all sync.WaitGroup
	for _, b := range h.Brokers {
		if b.Unfenced {
			all.Go(func() { b.Unreachable = b.probe(ctx, client, h.Metadata) })
		} else if b.Endpoint != nil {
			all.Go(func() { b.probeFenced(ctx, client) })
		}
	}
	h.Quorum = probeQuorum(ctx, client.SeedBrokers()[0])
	all.Wait()
	h.countPartitions()
	for _, b := range h.Brokers {
		if h.Quorum.State == nil && b.Quorum.State != nil {
			h.Quorum = b.Quorum
		}
	}
}

// withBroker calls use with a new connection to one broker, regardless of the client's metadata.
func withBroker(ctx context.Context, client *kgo.Client, at *kadm.BrokerDetail,
	use func(kmsg.Requestor) error) error {
	direct, err := kgo.NewClient(append(slices.Clip(client.Opts()), kgo.WithContext(ctx),
		kgo.SeedBrokers(net.JoinHostPort(at.Host, fmt.Sprint(at.Port))))...)
	if err != nil {
		return err
	}
	defer direct.Close()
	if err = use(direct.SeedBrokers()[0]); err != nil && ctx.Err() != nil {
		return errors.New("timed out")
	}
	return err
}

func (b *BrokerHealth) probe(ctx context.Context, client *kgo.Client, m *kadm.Metadata) error {
	return withBroker(ctx, client, b.Endpoint, func(broker kmsg.Requestor) error {
		if err := b.probeLeaders(ctx, broker, m); err != nil {
			return err
		}
		b.Sampled = time.Now()
		if err := b.probeDirs(ctx, broker); err != nil {
			return err
		}
		b.Quorum = probeQuorum(ctx, broker)
		return nil
	})
}

// probeFenced requests the directories of a fenced broker, which may explain the fencing.
func (b *BrokerHealth) probeFenced(ctx context.Context, client *kgo.Client) {
	ctx, cancel := context.WithTimeout(ctx, fencedTimeout)
	defer cancel()
	// Ignore the error: a fenced broker is usually down.
	_ = withBroker(ctx, client, b.Endpoint, func(broker kmsg.Requestor) error {
		return b.probeDirs(ctx, broker)
	})
}

func (b *BrokerHealth) probeDirs(ctx context.Context, broker kmsg.Requestor) error {
	q := kmsg.NewPtrDescribeLogDirsRequest()
	dirstate.RequestSpace(q)
	if b.Logs == nil {
		q.Topics = []kmsg.DescribeLogDirsRequestTopic{} // nil would list every partition
	}
	response, err := q.RequestWith(ctx, broker)
	if err != nil {
		return err
	}
	b.Dirs = logDirsOf(response)
	b.impaired = dirstate.Read(&response.UnknownTags)
	b.conditions = dirstate.ReadConditions(&response.UnknownTags)
	for _, dir := range b.Dirs {
		if dir.Failed {
			b.FailedDirs = append(b.FailedDirs, dir.Path)
		} else if dir.TotalBytes > 0 {
			b.DiskFull = new(b.hasFullDisk() || dir.Full())
		}
	}
	if slices.ContainsFunc(b.impaired,
		func(e dirstate.Entry) bool { return e.State&dirstate.Full != 0 }) {
		b.DiskFull = new(true) // covers a separate metadata directory, which Dirs omits
	}
	for id, replica := range currentReplicas(response) {
		if log, leads := b.Logs[id]; leads {
			log.setSizes(replica.Size, &replica.UnknownTags)
			b.Logs[id] = log
		}
	}
	return nil
}

// probeLeaders requests the latest offset of each partition that the broker should lead. This
// detects corrupt logs: if no other replica can take over, the metadata still lists the broker as
// the leader.
func (b *BrokerHealth) probeLeaders(ctx context.Context, broker kmsg.Requestor,
	m *kadm.Metadata) error {
	q := ListOffsetsRequest(ledBy(m.Topics, b.Endpoint.NodeID), int64(kafka.LatestTimestamp))
	if len(q.Topics) == 0 {
		return nil
	}
	response, err := q.RequestWith(ctx, broker)
	if err != nil {
		return err
	}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			switch key := (partitionKey{t.Topic, p.Partition}); kafka.ErrorCode(p.ErrorCode) {
			case kafka.None:
				if b.Logs != nil {
					b.Logs[PartitionID{t.Topic, p.Partition}] = LogExtent{Start: -1, End: p.Offset, Bytes: -1}
				}
			case kafka.ErrKafkaStorageError:
				b.failed = append(b.failed, key)
			default:
				b.pending = append(b.pending, key)
			}
		}
	}
	return nil
}

// QuorumProbe is the result of DescribeQuorum. It is zero if the caller is not authorized.
type QuorumProbe struct {
	State *QuorumState
	Lost  bool
}

func probeQuorum(ctx context.Context, broker kmsg.Requestor) QuorumProbe {
	for {
		r, err := describeQuorum(ctx, broker, requestControllers)
		if errors.Is(err, kerr.ClusterAuthorizationFailed) {
			return QuorumProbe{}
		}
		if err == nil {
			return QuorumProbe{State: &r.Topics[0].Partitions[0]}
		}
		if !wait.Sleep(ctx, quorumRetryInterval) { // retry: an election may be in progress
			return QuorumProbe{Lost: true}
		}
	}
}
