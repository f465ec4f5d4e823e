package controller

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

// unregisterControllerFrom is the first metadata.version with UnregisterControllerRecord, 4.4-IV2.
const unregisterControllerFrom = 33

// unregisterController handles an UnregisterController request, version 0, which deletes the
// registration of a controller. It does not change the voter set, and a controller that is still
// running registers again. The errors are, in this order:
//   - INVALID_REQUEST for the active controller;
//   - UNSUPPORTED_VERSION below metadata.version 4.4-IV2, or if a voter cannot read the record;
//   - CONTROLLER_ID_NOT_REGISTERED, also for an Odradek node that registered only as a broker.
//
// Source: Kafka, QuorumController and ClusterControlManager.
func unregisterController(v View, _ *kafka.Caller, request *kmsg.UnregisterControllerRequest) (
	[]record.Record, *kmsg.UnregisterControllerResponse) {
	response := request.ResponseKind().(*kmsg.UnregisterControllerResponse)
	id := kafka.BrokerID(request.ControllerID)
	var problem *fault
	older := v.unsupportedReason(MetadataVersionFeature, unregisterControllerFrom)
	switch level, _ := v.Image.Feature(MetadataVersionFeature); {
	case id == v.NodeID:
		problem = faultf(kafka.ErrInvalidRequest,
			"Controller cannot unregister itself while it is active.")
	case level < unregisterControllerFrom:
		problem = faultf(kafka.ErrUnsupportedVersion,
			"The current MetadataVersion is too old to support controller unregistration.")
	case older != "":
		problem = faultf(kafka.ErrUnsupportedVersion, "%s of %s. Upgrade or remove it first.", older,
			MetadataVersionFeature)
	case v.Image.Controller(id) == nil:
		problem = faultf(kafka.ErrControllerIDNotRegistered,
			"Controller ID %d is not currently registered.", id)
	default:
		response.ErrorMessage = new(string) // empty rather than null, as in Kafka
		return []record.Record{&record.UnregisterControllerRecord{ControllerID: id}}, response
	}
	response.ErrorCode, response.ErrorMessage = problem.fields()
	return nil, response
}
