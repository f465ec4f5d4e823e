package broker

import (
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Requests that change the cluster's metadata go to the controller, which decides them:
// controller.Decisions lists them. Requests that only ask for metadata are answered here,
// from the shard's own image: DescribeConfigs (32), DescribeCluster (60),
// ListConfigResources (74), DescribeTopicPartitions (75). For behaviour and versions see
// the functions of package controller.

// view is what package controller works on.
func (s *Shard) view(now *image.Image) controller.View {
	return controller.View{ClusterID: s.identity.clusterID, NodeID: s.node.NodeID,
		Static: s.static, Image: now}
}

// forward answers a client's request that the controller decides.
func (s *Shard) forward(t *task.Task, q *request) kmsg.Response {
	if s.certificates != nil && s.node.TLSListeners() != nil { //sim:unreached it has no TLS
		return s.forwardWithTLS(t, q)
	}
	return s.askController(t, q.caller, q.body)
}

// askController has the controller decide a request, and brings its answer when that is
// true for whoever asks next: a client that creates a topic and produces to it at once
// finds it. It is nil when a single node is stopping.
func (s *Shard) askController(t *task.Task, caller *kafka.Caller,
	q kmsg.Request) (response kmsg.Response) {
	s.on(t, 0, kmsg.NameForKey(q.Key())+" at the controller", func(t *task.Task, first *Shard) {
		if first.quorum != nil {
			response = first.forwardToController(t, caller, q)
			return
		}
		response = first.controller.answer(t, caller, q)
	})
	return response
}

// self is the caller of requests that this broker makes for itself.
func (s *Shard) self() *kafka.Caller { return asNode(&kafka.Caller{}) }

// createAutomatically creates topics that a Metadata request asked for in vain, and
// returns what to answer for each that is not there afterwards.
func (s *Shard) createAutomatically(t *task.Task, q *request, names []string,
	allowed bool) []kafka.ErrorCode {
	creation := controller.NewAutoCreation(s.view(s.image), names, allowed)
	if creation.Request == nil {
		s.metadataSettles(t) // another shard may have told the client of them
		return creation.Codes
	}
	response := s.askController(t, q.caller, creation.Request)
	if created, ok := response.(*kmsg.CreateTopicsResponse); ok {
		creation.Answered(created)
	}
	return creation.Codes
}

func (s *Shard) describeConfigs(_ *task.Task, q *request,
	body *kmsg.DescribeConfigsRequest) kmsg.Response {
	return s.addLogLevel(body, controller.DescribeConfigs(s.view(s.image), q.caller, body))
}

func (s *Shard) listConfigResources(_ *task.Task, q *request,
	body *kmsg.ListConfigResourcesRequest) kmsg.Response {
	return controller.ListConfigResources(s.view(s.image), q.caller, body)
}

func (s *Shard) describeTopicPartitions(_ *task.Task, q *request,
	body *kmsg.DescribeTopicPartitionsRequest) kmsg.Response {
	return controller.DescribeTopicPartitions(s.view(s.image), q.caller, body)
}

func (s *Shard) describeCluster(t *task.Task, q *request,
	body *kmsg.DescribeClusterRequest) kmsg.Response {
	if q.session.peers {
		return controller.DescribeControllers(s.identity.clusterID, s.quorum.Leader(), s.quorumNodes(t),
			body)
	}
	response := controller.DescribeCluster(s.view(s.image), q.caller, body)
	for i := range response.Brokers {
		response.Brokers[i].Host = q.session.reachable(response.Brokers[i].Host)
	}
	return response
}
