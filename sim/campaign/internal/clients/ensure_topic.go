package clients

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
)

// EnsureTopic creates a topic with unlimited retention unless it exists, and stores its ID in id.
// It reports whether that succeeded. The topic is not added to the ledger.
func EnsureTopic(a *harness.Actor, t *task.Task, name string, partitions int32, policy string,
	id *kafka.TopicID) bool {
	s := a.Run.Shape
	settings := s.WithoutFixed(harness.Entries([][2]string{
		{"cleanup.policy", policy}, {"retention.ms", "-1"}, {"retention.bytes", "-1"},
		{"max.message.bytes", "1048588"}, {"segment.ms", "300"}, {"min.cleanable.dirty.ratio", "0.0"},
		{"delete.retention.ms", shape.Forever}, {"message.timestamp.type", "LogAppendTime"}}))
	settings = append(settings, s.Tier(name, nil)...)
	q := harness.CreateTopic(name, partitions, s.ReplicationFactor(), settings...)
	reply, ok := harness.Request(t, a.Client.Any(t), q)
	if !ok || len(reply.Topics) != 1 {
		return false
	}
	code := kafka.ErrorCode(reply.Topics[0].ErrorCode)
	return (code == kafka.None || code == kafka.ErrTopicAlreadyExists) && FindTopic(a, t, name, id)
}

// FindTopic stores a topic's ID in id, and reports whether that succeeded.
func FindTopic(a *harness.Actor, t *task.Task, name string, id *kafka.TopicID) bool {
	q := kmsg.NewPtrMetadataRequest()
	q.SetVersion(12)
	one := kmsg.NewMetadataRequestTopic()
	one.Topic = &name
	q.Topics = append(q.Topics, one)
	reply, ok := harness.Request(t, a.Client.Any(t), q)
	if !ok || len(reply.Topics) != 1 || reply.Topics[0].ErrorCode != 0 {
		return false
	}
	*id = reply.Topics[0].TopicID
	return true
}

// ConfigureTopic sends one request that changes a topic's settings, given as name and value. It
// reports whether that succeeded.
func ConfigureTopic(a *harness.Actor, t *task.Task, name string, settings [][2]string) bool {
	resource := kmsg.IncrementalAlterConfigsRequestResource{ResourceName: name,
		ResourceType: kmsg.ConfigResourceTypeTopic}
	for _, s := range settings {
		resource.Configs = append(resource.Configs,
			kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: s[0], Value: &s[1]})
	}
	q := kmsg.NewPtrIncrementalAlterConfigsRequest()
	q.Resources = append(q.Resources, resource)
	reply, ok := harness.Request(t, a.Client.Any(t), q)
	return ok && len(reply.Resources) == 1 && reply.Resources[0].ErrorCode == 0
}
