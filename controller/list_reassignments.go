package controller

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/image"
)

// ListPartitionReassignments handles a ListPartitionReassignments request, version 0. It returns
// the requested partitions that are being reassigned, or all of them if Topics is nil. Unknown
// topics and partitions are omitted, as in Kafka. Source: KIP-455.
func ListPartitionReassignments(v View, _ *kafka.Caller,
	request *kmsg.ListPartitionReassignmentsRequest) *kmsg.ListPartitionReassignmentsResponse {
	response := request.ResponseKind().(*kmsg.ListPartitionReassignmentsResponse)
	add := func(topic *image.Topic, index int32) {
		p := topic.Partition(kafka.Partition(index))
		if p == nil || len(p.AddingReplicas)+len(p.RemovingReplicas) == 0 {
			return
		}
		if n := len(response.Topics); n == 0 || response.Topics[n-1].Topic != topic.Name {
			response.Topics = append(response.Topics,
				kmsg.ListPartitionReassignmentsResponseTopic{Topic: topic.Name})
		}
		last := &response.Topics[len(response.Topics)-1]
		last.Partitions = append(last.Partitions, kmsg.ListPartitionReassignmentsResponseTopicPartition{
			Partition: index, Replicas: rawIDs(p.Replicas),
			AddingReplicas: rawIDs(p.AddingReplicas), RemovingReplicas: rawIDs(p.RemovingReplicas)})
	}
	if request.Topics == nil {
		for topic := range v.Image.Topics() {
			for index := range topic.Partitions() {
				add(topic, int32(index))
			}
		}
	}
	for _, requested := range request.Topics {
		if topic := v.Image.Topic(requested.Topic); topic != nil {
			for _, index := range requested.Partitions {
				add(topic, index)
			}
		}
	}
	return response
}
