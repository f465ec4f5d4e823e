package serve

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
)

// joinRetryBackoff is the pause while the cluster to join is starting or electing a leader.
const joinRetryBackoff = 200 * time.Millisecond

var errNoQuorumLeader = errors.New("the quorum has no leader")

// ChooseNodeID returns the ID for a joining node with an empty directory.
func ChooseNodeID(ctx context.Context, k *connection.Connector, log env.Log, node *config.Node) (
	string, error) {
	for deadline, first := time.Now().Add(k.Timeout), true; ; first = false {
		id, err := requestNodeID(ctx, k, node)
		_, down := errors.AsType[*clierr.UnreachableError](err)
		if !down && !errors.Is(err, errNoQuorumLeader) || time.Now().After(deadline) {
			return strconv.Itoa(int(id)), err
		}
		if first {
			log.Warn("cannot join the cluster yet; retrying", "address", k.Bootstrap, "error", clierr.Message(err))
		}
		select {
		case <-ctx.Done():
			return "", clierr.ErrInterrupted
		case <-time.After(joinRetryBackoff):
		}
	}
}

// requestNodeID returns the ID that is registered with this node's address, because then its disk
// was replaced. Otherwise it reserves one above all IDs in use, those of stopped nodes included.
func requestNodeID(ctx context.Context, k *connection.Connector, node *config.Node) (int32, error) {
	client, err := k.NewClient(ctx)
	if mismatch, ok := errors.AsType[*clierr.Error](err); ok { // its hint names flags that serve has not
		mismatch.Hint = "a node joins with the protocol, certificates and login of its own " +
			"listener for controllers: see " + config.ListenerProtocolMap
	}
	if err != nil {
		return 0, err
	}
	defer client.Close()
	q := kmsg.NewPtrDescribeClusterRequest()
	q.IncludeFencedBrokers = true
	cluster, err := q.RequestWith(ctx, client)
	if err != nil {
		return 0, clierr.Wrap("describe the cluster", err)
	}
	last := int32(0)
	var brokers, voters []nodeAddress
	for _, b := range cluster.Brokers {
		last = max(last, b.NodeID)
		brokers = append(brokers, nodeAddress{b.NodeID, b.Host, uint16(b.Port)})
	}
	if id, ok := registeredID(ctx, node, brokers, lookupHost); ok {
		return id, nil
	}
	quorum, err := requestQuorum(ctx, client, nil) // controllers need not be brokers
	if err != nil || quorum == nil {
		return last + 1, err
	}
	for _, voter := range quorum.Nodes {
		for _, l := range voter.Listeners {
			voters = append(voters, nodeAddress{voter.NodeID, l.Host, l.Port})
		}
	}
	if id, ok := registeredID(ctx, node, voters, lookupHost); ok {
		return id, nil
	}
	state := &quorum.Topics[0].Partitions[0]
	for _, v := range slices.Concat(state.CurrentVoters, state.Observers) {
		last = max(last, v.ReplicaID)
	}
	id := last + 1
	quorum, err = requestQuorum(ctx, client, binary.BigEndian.AppendUint32(nil, uint32(id)))
	if quorum != nil {
		quorum.UnknownTags.Each(func(tag uint32, value []byte) {
			if tag == broker.NodeIDTag && len(value) == 4 {
				id = int32(binary.BigEndian.Uint32(value))
			}
		})
	}
	return id, err
}

// requestQuorum sends DescribeQuorum, with broker.NodeIDTag unless reserve is nil. The response is
// nil if the node lacks the permission.
func requestQuorum(ctx context.Context, client *kgo.Client, reserve []byte) (
	*kmsg.DescribeQuorumResponse, error) {
	q := kmsg.NewPtrDescribeQuorumRequest()
	q.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: kafka.MetadataTopic,
		Partitions: make([]kmsg.DescribeQuorumRequestTopicPartition, 1)}}
	if reserve != nil {
		q.UnknownTags.Set(broker.NodeIDTag, reserve)
	}
	r, err := q.RequestWith(ctx, client)
	if err == nil && kafka.ErrorCode(r.ErrorCode) == kafka.ErrClusterAuthorizationFailed {
		return nil, nil
	}
	if err != nil || len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 ||
		r.Topics[0].Partitions[0].ErrorCode != 0 {
		return nil, errors.Join(errNoQuorumLeader, err)
	}
	return r, nil
}
