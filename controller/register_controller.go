package controller

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

// controllerRecordFrom is the first metadata.version with controller registrations, 3.7-IV0.
const controllerRecordFrom = 15

// RegisterController handles a ControllerRegistration request, version 0, in which a controller
// reports its endpoints and supported features. The latest registration of an ID wins. A node that
// is also a broker sends none, because its broker registration has the same information.
//
// Source: KIP-919.
func RegisterController(v View, _ *kafka.Caller, request *kmsg.ControllerRegistrationRequest) (
	[]record.Record, *kmsg.ControllerRegistrationResponse) {
	response := request.ResponseKind().(*kmsg.ControllerRegistrationResponse)
	response.ErrorMessage = kmsg.StringPtr("") // empty rather than null, as in Kafka
	if level, ok := v.Image.Feature(MetadataVersionFeature); ok && level < controllerRecordFrom {
		response.ErrorCode = int16(kafka.ErrUnsupportedVersion)
		response.ErrorMessage = kmsg.StringPtr("Controller registration requires metadata.version 3.7.")
		return nil, response
	}
	id := kafka.BrokerID(request.ControllerID)
	before := v.Image.Controller(id)
	broker := v.Image.Broker(id)
	replacesBroker := broker != nil && !broker.Active()
	repeated := before != nil && before.IncarnationID == record.UUID(request.IncarnationID)
	if repeated && replacesBroker == isFormerBroker(v.Image, id) {
		return nil, response // a retry after a lost response
	}
	controller := &record.RegisterControllerRecord{ControllerID: id,
		IncarnationID: request.IncarnationID}
	for _, listener := range request.Listeners {
		controller.Endpoints = append(controller.Endpoints, record.Endpoint{Name: listener.Name,
			Host: listener.Host, Port: listener.Port,
			Protocol: record.SecurityProtocol(listener.SecurityProtocol)})
	}
	for _, f := range request.Features {
		controller.Features = append(controller.Features, record.Feature{Name: f.Name,
			Min: f.MinSupportedVersion, Max: f.MaxSupportedVersion})
	}
	if replacesBroker {
		controller.Features = append(controller.Features, replacementOf(broker))
	}
	if code := v.admitToTiered(controller.Features); code != kafka.None {
		response.ErrorCode = int16(code)
		response.ErrorMessage = kmsg.StringPtr(v.TieringRejection(code).Error())
		return nil, response
	}
	records := []record.Record{controller}
	if before != nil && v.isVoter(id) {
		records = append(records, v.completeUpgrade(before.Features, controller)...)
	}
	return records, response
}
