package controller

import (
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/record"
)

// ListConfigResources handles a ListConfigResources request, versions 0 to 1. It returns the
// configurable resources by type, then name. Version 0 lists only client metrics. From version 1
// the request selects the types, and an empty list selects all. An unknown type is
// UNSUPPORTED_VERSION. A group is listed if it has overrides, whether or not it exists. Source:
// KIP-1000, KIP-1142.
func ListConfigResources(v View, _ *kafka.Caller,
	request *kmsg.ListConfigResourcesRequest) *kmsg.ListConfigResourcesResponse {
	response := request.ResponseKind().(*kmsg.ListConfigResourcesResponse)
	for _, kind := range request.ResourceTypes {
		if !isResourceType(record.ResourceType(kind)) {
			response.ErrorCode = int16(kafka.ErrUnsupportedVersion)
			return response
		}
	}
	add := func(kind record.ResourceType, name string) {
		resource := kmsg.NewListConfigResourcesResponseConfigResource()
		resource.Type, resource.Name = int8(kind), name
		response.ConfigResources = append(response.ConfigResources, resource)
	}
	wanted := func(kind record.ResourceType) bool {
		if request.Version == 0 {
			return kind == record.ClientMetricsResource
		}
		return len(request.ResourceTypes) == 0 ||
			slices.Contains(request.ResourceTypes, int8(kind))
	}
	if wanted(record.TopicResource) {
		for topic := range v.Image.Topics() {
			add(record.TopicResource, topic.Name)
		}
	}
	for _, kind := range []record.ResourceType{record.BrokerResource, record.BrokerLoggerResource} {
		for broker := range v.Image.Brokers() {
			if wanted(kind) {
				add(kind, strconv.Itoa(int(broker.ID)))
			}
		}
	}
	if wanted(record.ClientMetricsResource) {
		for _, resource := range v.Subscriptions() {
			add(resource.Type, resource.Name)
		}
	}
	if wanted(record.GroupResource) {
		for resource := range v.Image.Configured(record.GroupResource) {
			add(resource.Type, resource.Name)
		}
	}
	return response
}
