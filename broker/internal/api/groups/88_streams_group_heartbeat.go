package groups

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/coordinator/group"
	"odradek/core/coordinator/group/streams"
	"odradek/core/kafka"
	"odradek/core/task"
)

// StreamsGroupHeartbeat (key 88) is the only membership request of the streams protocol (KIP-1071).
// A member uses it to join with its topology, stay alive, report its tasks and leave. The broker
// creates the topology's missing internal topics in the background.
//
// As in Kafka 4.4, it assigns no warm-up tasks, and rejects source patterns and topology updates.
//
// Version 1 adds the request for a topology description (KIP-1331), a 64-bit recovery lag and the
// MISSING_CLIENT_TAGS status.
func (h *Handler) streamsGroupHeartbeat(t *task.Task, q *session.Request,
	body *kmsg.StreamsGroupHeartbeatRequest) kmsg.Response {
	if !controller.ViewOf(h.Context).StreamsGroupsEnabled() {
		return group.Reject(body, kafka.ErrUnsupportedVersion)
	}
	if problem := checkTopologyNames(body.Topology); problem != "" {
		return (&streams.Rejection{Code: kafka.ErrStreamsInvalidTopology, Message: problem}).Response()
	}
	response := h.router.Send(t, q, &h.router.Kinds.Group, body.Group)
	if missing, ok := response.(*streams.MissingTopics); ok {
		h.createStreamsTopics(q, missing)
		return missing.StreamsGroupHeartbeatResponse
	}
	return response
}

// checkTopologyNames returns an error message if a topology uses reserved or invalid topic names,
// or "".
func checkTopologyNames(topology *kmsg.StreamsGroupHeartbeatRequestTopology) (problem string) {
	if topology == nil {
		return ""
	}
	const reportedMax = 100
	var reserved, invalid []string
	check := func(name string) {
		list := &invalid
		if controller.IsInternal(name) {
			list = &reserved
		} else if len(invalid) >= reportedMax || controller.CheckTopicName(name) == "" {
			return
		}
		if !slices.Contains(*list, name) {
			*list = append(*list, name)
		}
	}
	for _, s := range topology.Subtopologies {
		for _, name := range slices.Concat(s.SourceTopics, s.RepartitionSinkTopics) {
			check(name)
		}
		for _, topic := range slices.Concat(s.RepartitionSourceTopics, s.StateChangelogTopics) {
			check(topic.Topic)
		}
	}
	switch {
	case len(reserved) > 0:
		return "Use of Kafka internal topics " + strings.Join(reserved, ",") +
			" in a Kafka Streams topology is prohibited."
	case len(invalid) > 0:
		return "Topic names " + strings.Join(invalid, ",") + " are not valid topic names."
	}
	return ""
}

// streamsSettings returns the effective settings of a streams group.
func (h *Handler) streamsSettings(name string) streams.Settings {
	return cachedConfig(&h.streamsConfigs, h.Image, name, func(name string) *streams.Settings {
		effective := controller.ViewOf(h.Context).StreamsGroupConfig(name)
		return &streams.Settings{
			SessionTimeout:        kafka.Milliseconds(effective.SessionTimeoutMs),
			HeartbeatInterval:     kafka.Milliseconds(effective.HeartbeatIntervalMs),
			InitialRebalanceDelay: kafka.Milliseconds(effective.InitialRebalanceDelayMs),
			AssignmentInterval:    kafka.Milliseconds(effective.AssignmentIntervalMs),
			StandbyReplicas:       effective.StandbyReplicas,
			MaxSize:               h.Node.Streams.MaxSize,
			TaskOffsetInterval:    kafka.Milliseconds(effective.TaskOffsetIntervalMs),
			AcceptableRecoveryLag: effective.AcceptableRecoveryLag,
			RackAwareTags:         effective.RackAwareTags,
		}
	})
}
