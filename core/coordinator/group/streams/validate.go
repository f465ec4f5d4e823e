package streams

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/coordinator/group/record"
	"odradek/core/coordinator/group/streams/internal/topology"
	"odradek/core/kafka"
)

// clientTagsMax bounds a member's tags. Kafka Streams uses at most 5.
const clientTagsMax = 1000

// Rejection is the error of a request. A rejected heartbeat changes nothing.
type Rejection struct {
	Code    kafka.ErrorCode
	Message string
}

// Response returns the response to a heartbeat, without a message if Message is empty.
func (r *Rejection) Response() *kmsg.StreamsGroupHeartbeatResponse {
	response := newResponse()
	response.ErrorCode, response.ErrorMessage = int16(r.Code), r.message()
	return response
}

// UpdateResponse is like Response for a StreamsGroupTopologyDescriptionUpdate.
func (r *Rejection) UpdateResponse() *kmsg.StreamsGroupTopologyDescriptionUpdateResponse {
	return &kmsg.StreamsGroupTopologyDescriptionUpdateResponse{ErrorCode: int16(r.Code),
		ErrorMessage: r.message()}
}

// message truncates the message, which may quote an ID that has the protocol's maximum length.
func (r *Rejection) message() *string {
	if r.Message == "" {
		return nil
	}
	return new(truncate(r.Message))
}

func truncate(text string) string {
	return strings.ToValidUTF8(text[:min(len(text), record.StringBytesMax)], "")
}

func reject(code kafka.ErrorCode, format string, arguments ...any) *Rejection {
	return &Rejection{code, fmt.Sprintf(format, arguments...)}
}

func invalid(message string) *Rejection { return &Rejection{kafka.ErrInvalidRequest, message} }

func unknownSubtopology(id string) *Rejection {
	return invalid("Subtopology " + id + " does not exist in the topology.")
}

func tooManyTasks() *Rejection {
	return reject(kafka.ErrInvalidRequest, "More than %d tasks are reported.", topology.TasksMax)
}

// Validate performs the checks of a heartbeat that do not depend on its group.
func Validate(q *kmsg.StreamsGroupHeartbeatRequest) *Rejection {
	hasRegex := func(s topology.Subtopology) bool { return len(s.SourceTopicRegex) > 0 }
	epoch := kafka.MemberEpoch(q.MemberEpoch)
	switch {
	case q.Topology != nil && slices.ContainsFunc(q.Topology.Subtopologies, hasRegex):
		return invalid("Regular expressions for source topics are not supported yet.")
	case strings.TrimSpace(q.MemberID) == "":
		return invalid("MemberId can't be empty.")
	case strings.TrimSpace(q.Group) == "":
		return invalid("GroupId can't be empty.")
	case q.InstanceID != nil && strings.TrimSpace(*q.InstanceID) == "":
		return invalid("InstanceId can't be empty.")
	case q.RackID != nil && strings.TrimSpace(*q.RackID) == "":
		return invalid("RackId can't be empty.")
	case epoch == kafka.JoinEpoch:
		return cmp.Or(checkJoin(q), checkLists(q))
	case epoch == kafka.StaticLeaveEpoch && q.InstanceID == nil:
		return invalid("InstanceId can't be null.")
	case epoch < kafka.StaticLeaveEpoch:
		return reject(kafka.ErrInvalidRequest,
			"MemberEpoch is %d, but must be greater than or equal to -2.", epoch)
	case (q.ActiveTasks == nil) != (q.StandbyTasks == nil),
		(q.ActiveTasks == nil) != (q.WarmupTasks == nil):
		return invalid("If one task-type is non-null, all must be non-null.")
	case q.Topology != nil:
		return invalid("Topology can only be provided when (re-)joining.")
	}
	return checkLists(q)
}

func checkJoin(q *kmsg.StreamsGroupHeartbeatRequest) *Rejection {
	switch {
	case q.RebalanceTimeoutMillis == -1:
		return invalid("RebalanceTimeoutMs must be provided in first request.")
	case q.ActiveTasks == nil || len(q.ActiveTasks) > 0:
		return invalid("ActiveTasks must be empty when (re-)joining.")
	case q.StandbyTasks == nil || len(q.StandbyTasks) > 0:
		return invalid("StandbyTasks must be empty when (re-)joining.")
	case q.WarmupTasks == nil || len(q.WarmupTasks) > 0:
		return invalid("WarmupTasks must be empty when (re-)joining.")
	case q.Topology == nil:
		return invalid("Topology must be non-null when (re-)joining.")
	}
	if problem := topology.Check((*record.StreamsGroupTopologyValue)(q.Topology)); problem != "" {
		return &Rejection{kafka.ErrStreamsInvalidTopology, problem}
	}
	return nil
}

// checkLists bounds the reported tasks and the client tags. It also rejects duplicate tags, because
// Kafka could not load a member record that has them.
func checkLists(q *kmsg.StreamsGroupHeartbeatRequest) *Rejection {
	for _, list := range [][]kmsg.TaskIDs{q.ActiveTasks, q.StandbyTasks, q.WarmupTasks} {
		count := 0
		for _, entry := range list {
			if len(entry.SubtopologyID) > topology.IDBytesMax {
				return unknownSubtopology(entry.SubtopologyID)
			}
			count += max(len(entry.Partitions), 1)
		}
		if count > topology.TasksMax {
			return tooManyTasks()
		}
	}
	if len(q.ClientTags) > clientTagsMax {
		return reject(kafka.ErrInvalidRequest, "There are more than %d client tags.", clientTagsMax)
	}
	seen := map[string]bool{}
	for _, tag := range q.ClientTags {
		if seen[tag.Key] {
			return reject(kafka.ErrInvalidRequest, "Client tag %s is set twice.", tag.Key)
		}
		seen[tag.Key] = true
	}
	return cmp.Or(checkOffsets(q.TaskOffsets), checkOffsets(q.TaskEndOffsets))
}
