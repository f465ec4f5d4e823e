package consumer

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
)

// clientMemberIDVersion is the first ConsumerGroupHeartbeat version in which the client generates
// the member ID.
const clientMemberIDVersion = 1

// validate performs the checks that need no group state. Source: Kafka,
// GroupCoordinatorService.throwIfConsumerGroupHeartbeatRequestIsInvalid.
func validate(q *kmsg.ConsumerGroupHeartbeatRequest, s *Settings) *rejection {
	epoch := kafka.MemberEpoch(q.MemberEpoch)
	needsID := q.Version >= clientMemberIDVersion || epoch > kafka.JoinEpoch ||
		epoch == kafka.LeaveEpoch
	for _, field := range []struct {
		name  string
		value *string
		skip  bool
	}{
		{"MemberId", &q.MemberID, !needsID}, {"GroupId", &q.Group, false},
		{"InstanceId", q.InstanceID, false}, {"RackId", q.RackID, false},
	} {
		if !field.skip && field.value != nil && strings.TrimSpace(*field.value) == "" {
			return reject(kafka.ErrInvalidRequest, "%s can't be empty.", field.name)
		}
	}
	if f := validateEpoch(q, epoch); f != nil {
		return f
	}
	if q.ServerAssignor != nil && !s.supports(*q.ServerAssignor) {
		return reject(kafka.ErrUnsupportedAssignor,
			"ServerAssignor %s is not supported. Supported assignors: %s.",
			*q.ServerAssignor, strings.Join(s.Assignors, ", "))
	}
	return nil
}

// validateEpoch checks the fields that a join or leave requires.
func validateEpoch(q *kmsg.ConsumerGroupHeartbeatRequest, epoch kafka.MemberEpoch) *rejection {
	switch {
	case epoch == kafka.JoinEpoch:
		switch {
		case q.RebalanceTimeoutMillis == -1:
			return reject(kafka.ErrInvalidRequest,
				"RebalanceTimeoutMs must be provided in first request.")
		case q.Topics == nil || len(q.Topics) > 0:
			return reject(kafka.ErrInvalidRequest, "TopicPartitions must be empty when (re-)joining.")
		case q.SubscribedTopicNames == nil && q.SubscribedTopicRegex == nil:
			return reject(kafka.ErrInvalidRequest,
				"Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.")
		}
	case epoch == kafka.StaticLeaveEpoch && q.InstanceID == nil:
		return reject(kafka.ErrInvalidRequest, "InstanceId can't be null.")
	case epoch < kafka.StaticLeaveEpoch:
		return reject(kafka.ErrInvalidRequest, "MemberEpoch is invalid.")
	}
	return nil
}
