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
// As in Kafka 4.3, it rejects static members, warm-up tasks, source patterns and topology updates.
func (s *Handler) streamsGroupHeartbeat(t *task.Task, q *session.Request,
	body *kmsg.StreamsGroupHeartbeatRequest) kmsg.Response {
	if !s.View(s.Image).StreamsGroupsEnabled() {
		return group.Refuse(body, kafka.ErrUnsupportedVersion)
	}
	if problem := checkTopologyNames(body.Topology); problem != "" {
		return (&streams.Rejection{Code: kafka.ErrStreamsInvalidTopology, Message: problem}).Response()
	}
	response := s.router.Send(t, q, &s.router.Kinds.Group, body.Group)
	if missing, ok := response.(*streams.MissingTopics); ok {
		s.createStreamsTopics(q, missing)
		return missing.StreamsGroupHeartbeatResponse
	}
	return response
}

// checkTopologyNames returns the reason why a topology must not use some of its topics, or "".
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
func (s *Handler) streamsSettings(name string) streams.Settings {
	return cachedConfig(&s.streamsConfigs, s.Image, name, func(name string) *streams.Settings {
		own := s.View(s.Image).StreamsGroupConfig(name)
		return &streams.Settings{
			SessionTimeout:        kafka.Milliseconds(own.SessionTimeoutMs),
			HeartbeatInterval:     kafka.Milliseconds(own.HeartbeatIntervalMs),
			InitialRebalanceDelay: kafka.Milliseconds(own.InitialRebalanceDelayMs),
			AssignmentInterval:    kafka.Milliseconds(own.AssignmentIntervalMs),
			StandbyReplicas:       own.StandbyReplicas,
			MaxSize:               s.Node.Streams.MaxSize,
		}
	})
}
