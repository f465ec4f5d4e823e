package admin

import (
	"cmp"
	"context"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// RegisteredBrokers returns all registered brokers, including fenced ones if the cluster can list
// them. It returns nil if the request fails.
func RegisteredBrokers(ctx context.Context, broker kmsg.Requestor) (all kadm.BrokerDetails) {
	q := kmsg.NewPtrDescribeClusterRequest()
	q.IncludeFencedBrokers = true
	if response, err := q.RequestWith(ctx, broker); err == nil {
		for _, b := range response.Brokers {
			all = append(all, kadm.BrokerDetail{NodeID: b.NodeID, Host: b.Host, Port: b.Port, Rack: b.Rack})
		}
	}
	return all
}

// ReadMetadata describes the named topics, or all topics. Unlike kadm it uses no cache, can query a
// specific broker, and reports authorization errors per topic. It never creates a topic.
func ReadMetadata(ctx context.Context, broker kmsg.Requestor, topics ...string) (
	*kadm.Metadata, error) {
	q := kmsg.NewPtrMetadataRequest()
	q.AllowAutoTopicCreation = false
	for _, name := range topics {
		q.Topics = append(q.Topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	response, err := q.RequestWith(ctx, broker)
	if err != nil {
		return nil, wrap("fetch cluster metadata", err)
	}
	m := &kadm.Metadata{Cluster: *cmp.Or(response.ClusterID, new("")), Topics: kadm.TopicDetails{}}
	for _, b := range response.Brokers {
		m.Brokers = append(m.Brokers,
			kadm.BrokerDetail{NodeID: b.NodeID, Host: b.Host, Port: b.Port, Rack: b.Rack})
	}
	for _, t := range response.Topics {
		if t.Topic == nil {
			continue
		}
		topic := kadm.TopicDetail{Topic: *t.Topic, Partitions: kadm.PartitionDetails{},
			ID: t.TopicID, IsInternal: t.IsInternal, Err: kerr.ErrorForCode(t.ErrorCode)}
		for _, p := range t.Partitions {
			topic.Partitions[p.Partition] = kadm.PartitionDetail{Topic: topic.Topic,
				Partition: p.Partition, Leader: p.Leader, Replicas: p.Replicas, ISR: p.ISR,
				LeaderEpoch: p.LeaderEpoch, OfflineReplicas: p.OfflineReplicas}
		}
		m.Topics[topic.Topic] = topic
	}
	return m, nil
}
