package groups

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/coordinator/group/streams"
	"odradek/core/kafka"
	"odradek/core/task"
)

const (
	// creationsMax limits the topics that a shard is creating or has recently failed to create.
	// creationTopicsMax limits the topics of one request. Later heartbeats create the rest.
	creationsMax      = 10_000
	creationTopicsMax = 1000
	// creationPartitionsMax is the controller's limit for one request.
	creationPartitionsMax = 10_000
	creationVersion       = 7
	creationTimeoutMs     = 30_000
	// failuresShown limits the creation errors that a heartbeat response lists.
	failuresShown = 3
)

// createStreamsTopics starts to create a group's internal topics with the member's permissions, and
// adds recent failures to the response. It creates no topics unless the member is authorized to
// create all of them.
func (h *Handler) createStreamsTopics(q *session.Request, response *streams.MissingTopics) {
	if denied := q.UncreatableTopics(response.Topics); len(denied) > 0 {
		response.Explain("Unauthorized to CREATE on topics " + strings.Join(denied, ", ") + ".")
		return
	}
	request := &kmsg.CreateTopicsRequest{Version: creationVersion, TimeoutMillis: creationTimeoutMs}
	topicsMax := min(h.World.Limit("streams topics per request", 1, creationTopicsMax),
		creationsMax-len(h.creations))
	var failures []string
	partitions := 0
	for _, topic := range response.Topics {
		failure, attempted := h.creations[topic.Topic]
		fits := partitions == 0 || partitions+int(topic.NumPartitions) <= creationPartitionsMax
		if failure != "" {
			failures = append(failures, topic.Topic+" ("+failure+")")
		} else if !attempted && fits && len(request.Topics) < topicsMax {
			h.creations[topic.Topic] = ""
			request.Topics = append(request.Topics, topic)
			partitions += int(topic.NumPartitions)
		}
	}
	if n := len(failures); n > failuresShown {
		response.Explain(fmt.Sprintf("Creation failed: %s and %d more.",
			strings.Join(failures[:failuresShown], ", "), n-failuresShown))
	} else if n > 0 {
		response.Explain("Creation failed: " + strings.Join(failures, ", ") + ".")
	}
	if len(request.Topics) > 0 {
		caller, backoff := *q.Caller, 2*kafka.Milliseconds(int64(response.HeartbeatIntervalMillis))
		h.World.Loop.Spawn("create streams topics", func(t *task.Task) {
			h.runCreation(t, &caller, request, backoff)
		})
	}
}

// runCreation sends a CreateTopics request to the controller. If a topic fails, it keeps the error
// in h.creations for the backoff time, during which heartbeats report the error and do not retry
// the creation.
func (h *Handler) runCreation(t *task.Task, caller *kafka.Caller,
	request *kmsg.CreateTopicsRequest, backoff time.Duration) {
	var failure string
	result := h.cluster.SendToController(t, caller, request)
	if response, ok := result.(*kmsg.CreateTopicsResponse); ok {
		for _, topic := range response.Topics {
			code := kafka.ErrorCode(topic.ErrorCode)
			if code == kafka.None || code == kafka.ErrTopicAlreadyExists {
				continue
			}
			h.creations[topic.Topic] = cmp.Or(*cmp.Or(topic.ErrorMessage, new(string)), code.Error())
			failure = cmp.Or(failure, topic.Topic)
		}
	}
	if failure != "" {
		h.World.Log.Warn("cannot create an internal topic of a streams group", "topic", failure,
			"error", h.creations[failure],
			"remedy", "if this persists, check the application's replication.factor and topic configs")
		t.Sleep(backoff)
	}
	for _, topic := range request.Topics {
		delete(h.creations, topic.Topic)
	}
}
