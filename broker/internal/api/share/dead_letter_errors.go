package share

import (
	"errors"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
)

var (
	errTargetName       = errors.New("invalid dead-letter topic name")
	errNoTarget         = errors.New("the dead-letter topic does not exist")
	errTargetNotEnabled = errors.New("the topic does not accept dead letters")
	errSourceUnreadable = errors.New("cannot read the source record")
)

// deadLetterRemedy returns advice for the operator on a persistent error.
func deadLetterRemedy(err error) string {
	switch {
	case errors.Is(err, errTargetName):
		return "change the group's " + config.GroupDeadLetterTopic
	case errors.Is(err, errNoTarget):
		return "create the topic with " + config.DeadLetterEnable + "=true"
	case errors.Is(err, errTargetNotEnabled):
		return "set " + config.DeadLetterEnable + "=true on the dead-letter topic"
	case errors.Is(err, errSourceUnreadable):
		return "repair the source partition, or set " + config.GroupDeadLetterCopyRecord + "=false"
	case errors.Is(err, kafka.ErrMessageTooLarge), errors.Is(err, kafka.ErrRecordListTooLarge):
		return "raise max.message.bytes of the dead-letter topic"
	case errors.Is(err, kafka.ErrInvalidRecord):
		return "set cleanup.policy=delete on the dead-letter topic"
	case errors.Is(err, kafka.ErrInvalidTimestamp):
		return "set message.timestamp.type=LogAppendTime on the dead-letter topic"
	case errors.Is(err, kafka.ErrTopicAuthorizationFailed):
		return "add this node's principal to super.users, or allow it to write the dead-letter topic"
	}
	return "check the leader, ISR and disk space of the dead-letter partition"
}
