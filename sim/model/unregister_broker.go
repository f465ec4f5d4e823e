package model

import (
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// unregisterBroker always fails: the only registered broker is this one, and it cannot unregister
// itself.
func (k *Kafka) unregisterBroker(q *kmsg.UnregisterBrokerRequest) kmsg.Response {
	response := kmsg.NewPtrUnregisterBrokerResponse()
	err := errorf(kafka.ErrBrokerIDNotRegistered, "Broker ID %d is not currently registered",
		q.BrokerID)
	if q.BrokerID == int32(k.Broker.ID) {
		err = errorf(kafka.ErrInvalidRequest,
			"Broker %d cannot be unregistered: it is the node handling this request", q.BrokerID)
	}
	response.ErrorCode, response.ErrorMessage = err.fields()
	return response
}
