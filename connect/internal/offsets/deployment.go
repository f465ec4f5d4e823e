package offsets

import (
	"encoding/json"
	"time"

	"odradek/client/gateway"
)

const deploymentField = "odradek.deployment"

// Deployment is a group's record of its connect.Task.Deployment, which outlives the cluster's ID.
type Deployment struct {
	ID      string   `json:"id"`
	TopicID [16]byte `json:"topicId"` // of the offset topic that the record was written to
}

// ReadDeployment returns a group's record, or the zero value.
func ReadDeployment(g gateway.Gateway, topic, group string, timeout time.Duration) (
	Deployment, error,
) {
	s, err := Peek(g, topic, group, timeout)
	if err != nil {
		return Deployment{}, err
	}
	return s.deployment, nil
}

// Write stores d as the record of a group.
func (d Deployment) Write(g gateway.Gateway, topic, group string, timeout time.Duration) error {
	producer, err := g.NewProducer(gateway.ProducerConfig{Timeout: timeout})
	if err != nil {
		return err
	}
	defer producer.Close()
	value, _ := json.Marshal(d) // strings and integers always encode
	producer.Send(gateway.TopicPartition{Topic: topic}, gateway.Record{
		Key: noteKey(deploymentField, group), Value: value, Timestamp: g.Now().UnixMilli()})
	return producer.Commit(gateway.Generation{}, nil).Err
}
