package admin

import (
	"cmp"
	"context"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// RegisteredBrokers returns all registered brokers, including fenced ones if the cluster can list
// them. It returns nil if the request fails.
func RegisteredBrokers(ctx context.Context, broker kmsg.Requestor) (all kadm.BrokerDetails) {
	q := kmsg.NewPtrDescribeClusterRequest()
	q.IncludeFencedBrokers = true
	if response, err := q.RequestWith(ctx, broker); err == nil {
		for _, b := range response.Brokers {
			all = append(all, kadm.BrokerDetail{NodeID: b.NodeID, Host: b.Host, Port: b.Port})
		}
	}
	return all
}

// metadataFrom returns the brokers, leaders, replicas and ISRs that one broker knows.
func metadataFrom(ctx context.Context, broker kmsg.Requestor) (*kadm.Metadata, error) {
	response, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, broker)
	if err != nil {
		return nil, wrap("fetch cluster metadata", err)
	}
	m := &kadm.Metadata{Cluster: *cmp.Or(response.ClusterID, new("")), Topics: kadm.TopicDetails{}}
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
