package harness

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
)

// CreateTopic builds a request for one topic.
func CreateTopic(name string, partitions int32, replicas int16,
	settings ...config.Entry) *kmsg.CreateTopicsRequest {
	one := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: partitions,
		ReplicationFactor: replicas}
	for _, entry := range settings {
		one.Configs = append(one.Configs,
			kmsg.CreateTopicsRequestTopicConfig{Name: entry.Name, Value: &entry.Value})
	}
	return &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: AdminTimeoutMillis,
		Topics: []kmsg.CreateTopicsRequestTopic{one}}
}

// Entries converts pairs of a name and a value to settings.
func Entries(pairs [][2]string) (settings []config.Entry) {
	for _, pair := range pairs {
		settings = append(settings, config.Entry{Name: pair[0], Value: pair[1]})
	}
	return settings
}

// DeleteTopic builds a request for one topic.
func DeleteTopic(id kafka.TopicID) *kmsg.DeleteTopicsRequest {
	return &kmsg.DeleteTopicsRequest{Version: 6, TimeoutMillis: AdminTimeoutMillis,
		Topics: []kmsg.DeleteTopicsRequestTopic{{TopicID: id}}}
}

// DeleteRecords builds a request for one partition.
func DeleteRecords(version int16, topic string, partition int32,
	before kafka.Offset) *kmsg.DeleteRecordsRequest {
	one := kmsg.DeleteRecordsRequestTopicPartition{Partition: partition, Offset: int64(before)}
	return &kmsg.DeleteRecordsRequest{Version: version, TimeoutMillis: AdminTimeoutMillis,
		Topics: []kmsg.DeleteRecordsRequestTopic{
			{Topic: topic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{one}}}}
}

// AlterConfig builds a request that changes one setting, or deletes it if value is nil.
func AlterConfig(version int16, kind kmsg.ConfigResourceType, resource, name string,
	value *string) *kmsg.IncrementalAlterConfigsRequest {
	change := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: name, Value: value}
	if value == nil {
		change.Op = kmsg.IncrementalAlterConfigOpDelete
	}
	return &kmsg.IncrementalAlterConfigsRequest{Version: version,
		Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kind, ResourceName: resource,
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{change}}}}
}

// Reassignment builds a request for one partition. Nil replicas cancel a reassignment.
func Reassignment(version int16, topic string, partition int32,
	replicas []int32) *kmsg.AlterPartitionAssignmentsRequest {
	request := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	request.SetVersion(version)
	request.TimeoutMillis = AdminTimeoutMillis
	request.Topics = []kmsg.AlterPartitionAssignmentsRequestTopic{{Topic: topic,
		Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{
			{Partition: partition, Replicas: replicas}}}}
	return request
}

// UncleanElection builds a request for the first partition of a topic.
func UncleanElection(topic string) *kmsg.ElectLeadersRequest {
	return &kmsg.ElectLeadersRequest{Version: 2, ElectionType: 1, TimeoutMillis: AdminTimeoutMillis,
		Topics: []kmsg.ElectLeadersRequestTopic{{Topic: topic, Partitions: []int32{0}}}}
}
