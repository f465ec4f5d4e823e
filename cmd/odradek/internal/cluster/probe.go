package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/console"
	"odradek/core/kafka"
	"odradek/internal/units"
)

// Without a quorum nothing fences dead brokers, so the metadata says that all is well. `cluster
// health` therefore contacts every broker. It addresses each request to one broker, because kgo's
// own choice could be one that hangs.

// probeTimeout is how long a broker may take to respond, unless --timeout is given.
const probeTimeout = 3 * time.Second

// metadataFrom returns the brokers, leaders, replicas and ISRs that one broker knows.
func metadataFrom(ctx context.Context, broker kmsg.Requestor) (*kadm.Metadata, error) {
	response, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, broker)
	if err != nil {
		return nil, clierr.Wrap("ask for the cluster", err)
	}
	m := &kadm.Metadata{Topics: kadm.TopicDetails{}}
	for _, b := range response.Brokers {
		m.Brokers = append(m.Brokers, kadm.BrokerDetail{NodeID: b.NodeID, Host: b.Host, Port: b.Port})
	}
	for _, t := range response.Topics {
		if t.Topic == nil {
			continue
		}
		topic := kadm.TopicDetail{Topic: *t.Topic, Partitions: kadm.PartitionDetails{}}
		for _, p := range t.Partitions {
			topic.Partitions[p.Partition] = kadm.PartitionDetail{Topic: topic.Topic,
				Partition: p.Partition, Leader: p.Leader, Replicas: p.Replicas, ISR: p.ISR}
		}
		m.Topics[topic.Topic] = topic
	}
	return m, nil
}

// probe asks all unfenced brokers at once about their disks and the quorum.
func (h *health) probe(ctx context.Context, client *kgo.Client, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var all sync.WaitGroup
	for _, b := range h.brokers {
		if b.at != nil {
			all.Go(func() { b.unreachable = b.probe(ctx, client.Opts()) })
		}
	}
	h.quorum = probeQuorum(ctx, client.SeedBrokers()[0])
	all.Wait()
	for _, b := range h.brokers {
		if h.quorum.state == nil && b.quorum.state != nil {
			h.quorum = b.quorum
		}
	}
}

func (b *brokerHealth) probe(ctx context.Context, options []kgo.Opt) error {
	address := net.JoinHostPort(b.at.Host, fmt.Sprint(b.at.Port))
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
		return errors.New("no response in time")
	} else if err != nil {
		return err
	}
	for _, dir := range response.Dirs {
		if dir.TotalBytes > 0 {
			b.diskFull = b.diskFull == true || dir.UsableBytes == 0
		}
	}
	b.quorum = probeQuorum(ctx, broker)
	return nil
}

// quorumProbe is the result of DescribeQuorum. It is zero if the caller is not authorized.
type quorumProbe struct {
	state *quorumState
	lost  bool
}

func probeQuorum(ctx context.Context, broker kmsg.Requestor) quorumProbe {
	for {
		r, err := describeQuorumRequest().RequestWith(ctx, broker)
		if err == nil && kafka.ErrorCode(r.ErrorCode) == kafka.ErrClusterAuthorizationFailed {
			return quorumProbe{}
		}
		if err == nil && len(r.Topics) == 1 && len(r.Topics[0].Partitions) == 1 &&
			r.Topics[0].Partitions[0].ErrorCode == 0 {
			return quorumProbe{state: &r.Topics[0].Partitions[0]}
		}
		select {
		case <-ctx.Done():
			return quorumProbe{lost: true}
		case <-time.After(console.ProgressInterval): // an election may be in progress
		}
	}
}

// problems lists what makes the cluster unhealthy.
func (h *health) problems() (all []string) {
	if h.quorum.lost {
		all = append(all, "the quorum has no leader, so the partition counts may be stale")
	}
	for _, id := range h.ids() {
		b := h.brokers[id]
		switch {
		case b.at == nil:
			all = append(all, fmt.Sprintf("broker %d is down or fenced", id))
		case b.unreachable != nil:
			all = append(all, fmt.Sprintf("broker %d is unreachable (%s)", id, clierr.RootCause(b.unreachable)))
		case b.diskFull == true:
			all = append(all, fmt.Sprintf("the disk of broker %d is full", id))
		case b.quorum.lost && !h.quorum.lost:
			all = append(all, fmt.Sprintf("broker %d cannot reach the quorum leader", id))
		}
	}
	if h.quorum.state != nil {
		for _, id := range silentVoters(h.quorum.state) {
			all = append(all, fmt.Sprintf("voter %d is not fetching from the quorum leader", id))
		}
	}
	if n := len(h.leaderless); n > 0 {
		all = append(all, units.Plural(int64(n), "partition")+" without a leader")
	}
	return all
}
