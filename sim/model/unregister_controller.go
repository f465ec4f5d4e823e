package model

import (
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// unregisterController always fails: the only controller is the active one. The API needs
// metadata.version 4.4-IV2.
func (k *Kafka) unregisterController(q *kmsg.UnregisterControllerRequest) kmsg.Response {
	response := kmsg.NewPtrUnregisterControllerResponse()
	err := errorf(kafka.ErrUnsupportedVersion,
		"The current MetadataVersion is too old to support controller unregistration.")
	switch {
	case q.ControllerID == int32(k.Broker.ID):
		err = errorf(kafka.ErrInvalidRequest, "Controller cannot unregister itself while it is active.")
	case k.Broker.level(metadataVersion()) >= 33:
		err = errorf(kafka.ErrControllerIDNotRegistered, "Controller ID %d is not currently registered.",
			q.ControllerID)
	}
	response.ErrorCode, response.ErrorMessage = err.fields()
	return response
}
