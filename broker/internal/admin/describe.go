package admin

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/task"
)

// These read-only requests are served from the shard's image: DescribeConfigs (32), DescribeCluster
// (60), ListConfigResources (74) and DescribeTopicPartitions (75). Package controller documents
// their behaviour and versions. Requests that change metadata are forwarded; controller.Decisions
// lists them.

func (h *Handler) describeConfigs(_ *task.Task, q *session.Request,
	body *kmsg.DescribeConfigsRequest) kmsg.Response {
	return h.addLogLevel(body, controller.DescribeConfigs(h.View(h.Image), q.Caller, body))
}

func (h *Handler) listConfigResources(_ *task.Task, q *session.Request,
	body *kmsg.ListConfigResourcesRequest) kmsg.Response {
	return controller.ListConfigResources(h.View(h.Image), q.Caller, body)
}

func (h *Handler) describeTopicPartitions(_ *task.Task, q *session.Request,
	body *kmsg.DescribeTopicPartitionsRequest) kmsg.Response {
	return controller.DescribeTopicPartitions(h.View(h.Image), q.Caller, body)
}

func (h *Handler) describeCluster(t *task.Task, q *session.Request,
	body *kmsg.DescribeClusterRequest) kmsg.Response {
	if q.Session.ControllerListener {
		return h.cluster.DescribeControllers(t, body)
	}
	response := controller.DescribeCluster(h.View(h.Image), q.Caller, body)
	for i := range response.Brokers {
		response.Brokers[i].Host = q.Session.AdvertisedHost(response.Brokers[i].Host)
	}
	return response
}
