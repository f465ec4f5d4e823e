package controller

import (
	"fmt"
	"strings"

	"odradek/core/kafka"
)

// fault is an error code and message for a client.
type fault struct {
	code kafka.ErrorCode
	// message is nil if Kafka's response has none.
	message *string
}

// messageBytesMax limits a message, which may quote client input. Old response versions encode
// string lengths in 16 bits.
const messageBytesMax = 8 << 10

func faultf(code kafka.ErrorCode, format string, arguments ...any) *fault {
	message := fmt.Sprintf(format, arguments...)
	if len(message) > messageBytesMax {
		message = strings.ToValidUTF8(message[:messageBytesMax], "") + "..."
	}
	return &fault{code, &message}
}

// plainFault returns a fault with the code's default message.
func plainFault(code kafka.ErrorCode) *fault { return faultf(code, "%s", defaultMessage(code)) }

// fields returns the code and message for a response: NONE and nil if f is nil.
func (f *fault) fields() (code int16, message *string) {
	if f == nil {
		return int16(kafka.None), nil
	}
	return int16(f.code), f.message
}

// defaultMessage returns Kafka's default message for the codes that this package needs. Source:
// Kafka, Errors.
func defaultMessage(code kafka.ErrorCode) string {
	switch code {
	case kafka.ErrUnknownTopicOrPartition:
		return "This server does not host this topic-partition."
	case kafka.ErrInvalidRequest:
		return "This most likely occurs because of a request being malformed by the client " +
			"library or the message was sent to an incompatible broker. See the broker logs for " +
			"more details."
	case kafka.ErrElectionNotNeeded:
		return "Leader election not needed for topic partition."
	case kafka.ErrPreferredLeaderNotAvailable:
		return "The preferred leader was not available."
	case kafka.ErrEligibleLeadersNotAvailable:
		return "Eligible topic partition leaders are not available."
	case kafka.ErrUnknownTopicID:
		return "This server does not host this topic ID."
	}
	return code.String()
}
