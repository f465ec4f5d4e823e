package group

import (
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// streamsGroupDescribe decides on a StreamsGroupDescribe (KIP-1071) likewise.
func (c *Coordinator) streamsGroupDescribe(s *Step, q *kmsg.StreamsGroupDescribeRequest) {
	answer := kmsg.NewPtrStreamsGroupDescribeResponse()
	answer.Version = q.Version
	for _, id := range q.Groups {
		group := kmsg.NewStreamsGroupDescribeResponseGroup()
		group.Group = id
		group.ErrorCode, group.ErrorMessage = c.notOfKind(id, "streams")
		answer.Groups = append(answer.Groups, group)
	}
	s.answer(answer)
}

// notOfKind says, as Kafka does, why there is no group of a kind that there is none of.
func (c *Coordinator) notOfKind(id, kind string) (code int16, message *string) {
	switch {
	case id == "":
		return int16(kafka.ErrInvalidGroupID), nil
	case c.group(id) != nil:
		return int16(kafka.ErrGroupIDNotFound), kmsg.StringPtr("Group " + id + " is not a " +
			kind + " group.")
	}
	return int16(kafka.ErrGroupIDNotFound), kmsg.StringPtr("Group " + id + " not found.")
}
