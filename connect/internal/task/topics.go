package task

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/client/gateway"
	"odradek/core/kafka"
)

var errFewPartitions = errors.New("add partitions")

// ensureTopic creates a topic if necessary, and returns it once its partition count reaches
// atLeast. It retries by itself, because failing the session and starting a new one can be
// expensive.
func (r *runner) ensureTopic(spec gateway.TopicSpec, atLeast int32) (gateway.Topic, error) {
	var attempts failures
	for {
		topics, err := r.gateway.DescribeTopics([]string{spec.Name})
		if err == nil && topics[0].Partitions == 0 {
			if err = r.gateway.CreateTopics([]gateway.TopicSpec{spec}); err == nil {
				topics, err = r.gateway.DescribeTopics([]string{spec.Name})
			}
		}
		if err == nil && topics[0].Partitions >= atLeast {
			return topics[0], nil
		} else if err == nil {
			err = fmt.Errorf("topic %s has no partition %d; %w", spec.Name, atLeast-1, errFewPartitions)
		}
		delay, retry := attempts.next(
			r.gateway.Now(), r.SessionTimeout, clusterBackoffMin, clusterBackoffMax)
		if !retry || !gateway.Retriable(err) {
			return gateway.Topic{}, err
		}
		if err := r.gateway.Sleep(delay); err != nil {
			return gateway.Topic{}, err
		}
	}
}

// concernsTopic reports whether the error of a request for a topic leaves other topics usable.
func concernsTopic(err error) bool {
	switch code, _ := errors.AsType[*kerr.Error](err); code {
	case kerr.TopicAuthorizationFailed, kerr.InvalidReplicationFactor:
		return true
	}
	return errors.Is(err, gateway.ErrInvalid) || errors.Is(err, gateway.ErrRecordTooLarge) ||
		errors.Is(err, gateway.ErrUnknownTopic) || errors.Is(err, errFewPartitions)
}

// rejectingTopic returns the topic for which a broker has rejected a request, or "".
func rejectingTopic(err error) string {
	if failed, ok := errors.AsType[gateway.PartitionError](err); ok && concernsTopic(err) {
		return failed.Partition().Topic
	}
	return ""
}

// checkWritable returns an error if a topic stores the state of brokers or workers.
func (c *Config) checkWritable(topic string) error {
	switch topic {
	case kafka.MetadataTopic, kafka.ConsumerOffsetsTopic, kafka.TransactionStateTopic,
		kafka.ShareGroupStateTopic, "__remote_log_metadata":
		return fmt.Errorf("topic %s stores the state of brokers; choose another", topic)
	}
	if topic == c.OffsetTopic || c.Task.IsInternalTopic(topic) {
		return fmt.Errorf("topic %s stores the state of workers; choose another", topic)
	}
	return nil
}

// reportRecreated counts a loss if t has replaced a topic that the connector has used.
func (r *runner) reportRecreated(t gateway.Topic, consequence string) {
	if differ(r.Owner.TopicID(t.Name), t.ID) {
		r.Task.ReportLoss(topicPart+t.Name,
			errors.New("the topic was deleted and created again, so "+consequence))
		r.Owner.UseTopic(t)
	}
}

// differ reports whether two topic IDs are known and different.
func differ(a, b [16]byte) bool { return a != b && a != [16]byte{} && b != [16]byte{} }
