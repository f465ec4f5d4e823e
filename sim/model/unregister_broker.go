package model

import (
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// unregisterBroker forgets a broker that is gone for good. There is only the one that answers,
// which cannot be without itself.
func (k *Kafka) unregisterBroker(q *kmsg.UnregisterBrokerRequest) kmsg.Response {
	answer := kmsg.NewPtrUnregisterBrokerResponse()
	why := refuse(kafka.ErrBrokerIDNotRegistered, "Broker ID %d is not currently registered",
		q.BrokerID)
	if q.BrokerID == int32(k.Broker.ID) {
		why = refuse(kafka.ErrInvalidRequest,
			"Broker %d cannot be unregistered: it is the node handling this request", q.BrokerID)
	}
	answer.ErrorCode, answer.ErrorMessage = why.answer()
	return answer
}
