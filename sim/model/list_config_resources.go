package model

import (
	"slices"
	"strconv"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// listConfigResources lists the config resources of the requested types, or of all types: topics,
// the broker, its loggers, and groups with overrides. Version 0 lists only client metrics
// subscriptions, of which there are none.
func (k *Kafka) listConfigResources(x *Exchange, q *kmsg.ListConfigResourcesRequest) kmsg.Response {
	response := kmsg.NewPtrListConfigResourcesResponse()
	if q.Version == 0 {
		return response
	}
	kinds := []int8{ofTopic, ofBroker, ofLogger, ofClientMetrics, ofGroup}
	for _, kind := range q.ResourceTypes {
		if !slices.Contains(kinds, kind) {
			response.ErrorCode = int16(kafka.ErrUnsupportedVersion)
			return response
		}
	}
	var own []kmsg.ListConfigResourcesResponseConfigResource
	add := func(kind int8, name string) {
		if len(q.ResourceTypes) == 0 || slices.Contains(q.ResourceTypes, kind) {
			own = append(own, kmsg.ListConfigResourcesResponseConfigResource{Type: kind, Name: name})
		}
	}
	for _, t := range k.topicsByName() {
		add(ofTopic, t.Name)
	}
	add(ofBroker, strconv.Itoa(int(k.Broker.ID)))
	add(ofLogger, strconv.Itoa(int(k.Broker.ID)))
	for _, g := range k.GroupSettings {
		add(ofGroup, g.Group)
	}
	seen, _ := x.Seen.(*kmsg.ListConfigResourcesResponse)
	if seen == nil {
		seen = response
	}
	response.ConfigResources = amongOthers(seen.ConfigResources, own,
		func(r *kmsg.ListConfigResourcesResponseConfigResource) bool {
			return r.Type != ofTopic && r.Type != ofGroup || k.Owns(r.Name)
		})
	return response
}
