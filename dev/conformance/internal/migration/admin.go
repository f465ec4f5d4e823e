package migration

import (
	"context"
	"errors"
	"fmt"
	"maps"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// route records which program, Kafka or Odradek, ran the broker that forwarded a request, and which
// ran the active controller that handled it.
type route struct{ broker, controller program }

// checkAdmin checks a broker's feature levels, and sends the broker admin requests that it must
// forward to the controller.
func (r *run) checkAdmin(ctx context.Context, n *node) error {
	broker := r.client.Broker(int(n.id))
	features, err := featureLevels(ctx, broker)
	if err != nil {
		return err
	}
	if !maps.Equal(features, r.features) {
		return permanent{fmt.Errorf("the feature levels changed from %v to %v", r.features, features)}
	}
	active, err := r.activeController(ctx, broker)
	if err != nil {
		return err
	}
	r.topics++
	for _, request := range []func(context.Context, kmsg.Requestor, string) error{
		createTopic, alterTopic, listReassignments, deleteTopic,
	} {
		if err := request(ctx, broker, fmt.Sprint("admin-", r.topics)); err != nil {
			return err
		}
	}
	r.active = active
	r.routes[route{n.program, active.program}] = true
	if r.hasACLs() {
		return r.checkDenied(ctx, n)
	}
	return nil
}

// featureLevels returns the finalized levels of the enabled features.
func featureLevels(ctx context.Context, broker kmsg.Requestor) (map[string]int16, error) {
	request := kmsg.NewPtrApiVersionsRequest()
	request.ClientSoftwareName, request.ClientSoftwareVersion = "conformance", "1"
	response, err := request.RequestWith(ctx, broker)
	if err != nil {
		return nil, err
	}
	levels := map[string]int16{}
	for _, f := range response.FinalizedFeatures {
		if f.MaxVersionLevel > 0 {
			levels[f.Name] = f.MaxVersionLevel
		}
	}
	return levels, codeError(request, response.ErrorCode)
}

func (r *run) activeController(ctx context.Context, broker kmsg.Requestor) (*node, error) {
	request := kmsg.NewPtrDescribeQuorumRequest()
	request.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: "__cluster_metadata",
		Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}
	response, err := request.RequestWith(ctx, broker)
	if err != nil {
		return nil, err
	}
	if err := codeError(request, response.ErrorCode); err != nil {
		return nil, err
	}
	p := response.Topics[0].Partitions[0]
	if err := codeError(request, p.ErrorCode); err != nil {
		return nil, err
	}
	return r.nodes[p.LeaderID], nil
}

func createTopic(ctx context.Context, broker kmsg.Requestor, name string) error {
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = []kmsg.CreateTopicsRequestTopic{
		{Topic: name, NumPartitions: 1, ReplicationFactor: 2}}
	response, err := request.RequestWith(ctx, broker)
	if err != nil {
		return err
	}
	return codeError(request, response.Topics[0].ErrorCode)
}

func alterTopic(ctx context.Context, broker kmsg.Requestor, name string) error {
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
			{Name: "retention.ms", Value: new("3600000")}}}}
	response, err := request.RequestWith(ctx, broker)
	if err != nil {
		return err
	}
	return codeError(request, response.Resources[0].ErrorCode)
}

func listReassignments(ctx context.Context, broker kmsg.Requestor, name string) error {
	request := kmsg.NewPtrListPartitionReassignmentsRequest()
	request.Topics = []kmsg.ListPartitionReassignmentsRequestTopic{
		{Topic: name, Partitions: []int32{0}}}
	response, err := request.RequestWith(ctx, broker)
	if err != nil {
		return err
	}
	return codeError(request, response.ErrorCode)
}

func deleteTopic(ctx context.Context, broker kmsg.Requestor, name string) error {
	request := kmsg.NewPtrDeleteTopicsRequest()
	request.Topics = []kmsg.DeleteTopicsRequestTopic{{Topic: &name}}
	response, err := request.RequestWith(ctx, broker)
	if err != nil {
		return err
	}
	return codeError(request, response.Topics[0].ErrorCode)
}

// codeError converts a response's error code. The error is permanent unless the code is retriable.
func codeError(request kmsg.Request, code int16) error {
	if code == 0 {
		return nil
	}
	err := fmt.Errorf("%s: %w", kmsg.NameForKey(request.Key()), kerr.ErrorForCode(code))
	if kerr.IsRetriable(err) {
		return err
	}
	return permanent{err}
}

// electPreferred runs a preferred leader election, so that restarted brokers lead their partitions
// again. Kafka does this by itself only every 5 minutes.
func (r *run) electPreferred(ctx context.Context) error {
	results, err := kadm.NewClient(r.client).ElectLeaders(ctx, kadm.ElectPreferredReplica, nil)
	for _, partitions := range results {
		for _, p := range partitions {
			if p.Err != nil && !errors.Is(p.Err, kerr.ElectionNotNeeded) {
				return fmt.Errorf("%s-%d: %w", p.Topic, p.Partition, p.Err)
			}
		}
	}
	return err
}

// checkLeads checks that broker n leads at least one partition.
func (r *run) checkLeads(ctx context.Context, n *node) error {
	topics, err := kadm.NewClient(r.client).ListTopics(ctx)
	for _, topic := range topics {
		for _, p := range topic.Partitions {
			if p.Leader == n.id {
				return nil
			}
		}
	}
	return errors.Join(err, fmt.Errorf("%v leads no partition", n))
}
