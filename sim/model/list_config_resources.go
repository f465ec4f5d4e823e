package model

import (
	"slices"
	"strconv"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// listConfigResources lists what can have settings, of the kinds that are asked for or of all:
// topics, brokers, and groups that have some. Version 0 asks for client metrics only, which there
// are none of.
func (k *Kafka) listConfigResources(x *Exchange, q *kmsg.ListConfigResourcesRequest) kmsg.Response {
	answer := kmsg.NewPtrListConfigResourcesResponse()
	if q.Version == 0 {
		return answer
	}
	kinds := []int8{ofTopic, ofBroker, ofLogger, ofClientMetrics, ofGroup}
	for _, kind := range q.ResourceTypes {
		if !slices.Contains(kinds, kind) {
			answer.ErrorCode = int16(kafka.ErrUnsupportedVersion)
			return answer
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
		seen = answer
	}
	answer.ConfigResources = amongOthers(seen.ConfigResources, own,
		func(r *kmsg.ListConfigResourcesResponseConfigResource) bool {
			return r.Type != ofTopic && r.Type != ofGroup || k.Owns(r.Name)
		})
	return answer
}
