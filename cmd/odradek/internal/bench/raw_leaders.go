package bench

import (
	"context"
	"errors"
	"fmt"
	"net"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

// rawPartition is the destination of a connection's records.
type rawPartition struct {
	Topic string
	Index int32
	// Leader is the leader's address.
	Leader string
}

// rawPartitions returns the partitions of a topic, given the result of rawLeaders.
func rawPartitions(topic string, leaders []string) (partitions []rawPartition) {
	for i, leader := range leaders {
		partitions = append(partitions, rawPartition{topic, int32(i), leader})
	}
	return partitions
}

// rawLeaders returns the leader address of each partition. It fails unless all leaders serve
// requests.
func rawLeaders(ctx context.Context, adm *kadm.Client, topic string) ([]string, error) {
	metadata, err := adm.Metadata(ctx, topic)
	if err != nil {
		return nil, err
	}
	var leaders []string
	for _, p := range metadata.Topics[topic].Partitions.Sorted() {
		for _, broker := range metadata.Brokers {
			if broker.NodeID == p.Leader {
				leaders = append(leaders, net.JoinHostPort(broker.Host, fmt.Sprint(broker.Port)))
			}
		}
	}
	if len(leaders) == 0 || len(leaders) != len(metadata.Topics[topic].Partitions) {
		return nil, kerr.LeaderNotAvailable
	}
	// Metadata can name a broker that does not yet know that it is the leader, and still rejects
	// requests. Send ListOffsets to check that every leader is ready.
	ends, err := adm.ListEndOffsets(ctx, topic)
	return leaders, errors.Join(err, ends.Error())
}
