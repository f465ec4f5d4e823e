package admin

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/shard"
	"odradek/core/task"
)

// These read-only requests are served from the shard's image: DescribeConfigs (32), DescribeCluster
// (60), ListConfigResources (74) and DescribeTopicPartitions (75). Package controller documents
// their behaviour and versions. Requests that change metadata are forwarded; controller.Decisions
// lists them.

// settingsPerResource is about how many settings a topic has.
const settingsPerResource = 40

func (h *Handler) describeConfigs(t *task.Task, q *session.Request,
	body *kmsg.DescribeConfigsRequest) kmsg.Response {
	size := 0
	for _, resource := range body.Resources {
		size += settingsPerResource + len(resource.ConfigNames)
	}
	view := controller.ViewOf(h.Context)
	var response *kmsg.DescribeConfigsResponse
	h.Compute(t, size, func() { response = controller.DescribeConfigs(view, q.Caller, body) })
	return h.addLogLevel(body, response)
}

func (h *Handler) listConfigResources(t *task.Task, q *session.Request,
	body *kmsg.ListConfigResourcesRequest) kmsg.Response {
	return h.scan(t, len(body.ResourceTypes), func(v controller.View) kmsg.Response {
		return controller.ListConfigResources(v, q.Caller, body)
	})
}

func (h *Handler) describeTopicPartitions(t *task.Task, q *session.Request,
	body *kmsg.DescribeTopicPartitionsRequest) (response kmsg.Response) {
	view := controller.ViewOf(h.Context)
	h.Compute(t, cmp.Or(len(body.Topics), h.Image.PartitionCount()), func() {
		response = controller.DescribeTopicPartitions(view, q.Caller, body)
	})
	return response
}

// scan builds a response from the shard's image, on a worker thread if the image is large or the
// request has many elements.
func (h *Handler) scan(t *task.Task, elements int,
	describe func(controller.View) kmsg.Response) (response kmsg.Response) {
	view := controller.ViewOf(h.Context)
	h.Compute(t, elements+shard.Entries(view.Image), func() { response = describe(view) })
	return response
}

func (h *Handler) describeCluster(t *task.Task, q *session.Request,
	body *kmsg.DescribeClusterRequest) kmsg.Response {
	if q.Session.ControllerListener {
		return h.cluster.DescribeControllers(t, body)
	}
	response := controller.DescribeCluster(controller.ViewOf(h.Context), q.Caller, body)
	for i := range response.Brokers {
		response.Brokers[i].Host = q.Session.AdvertisedHost(response.Brokers[i].Host)
	}
	return response
}
