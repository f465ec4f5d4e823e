package queue

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
)

// FailurePolicy determines what happens to a job that keeps failing.
type FailurePolicy struct {
	// MaxDeliveries is 0 if the broker does not report it.
	MaxDeliveries int
	// DeadLetterTopic is empty if jobs that reach MaxDeliveries are discarded.
	DeadLetterTopic string
}

// FailurePolicy returns the current policy of a queue.
func (c *Client) FailurePolicy(ctx context.Context, name string) (FailurePolicy, error) {
	ctx, cancel := context.WithTimeout(ctx, detailTimeout)
	defer cancel()
	configs, err := describeConfigs(ctx, c.kafka, name, []string{MaxDeliveries, DeadLetterTopic})
	limit, _ := strconv.Atoi(configs[MaxDeliveries].Value) // 0 if absent
	return FailurePolicy{limit, configs[DeadLetterTopic].Value}, err
}

// Archiving returns the start offset of each partition of the topics that has a job waiting for its
// dead letter to be written. It omits partitions whose state is unknown.
func (c *Client) Archiving(ctx context.Context, name string, topics []string) (starts []Location) {
	q, err := c.Summarize(ctx, name)
	if err != nil {
		return nil
	}
	q.addDetail(ctx, func(ctx context.Context) error { return c.AddLiveCounts(ctx, q) })
	for _, p := range q.Partitions {
		if p.Archiving > 0 && slices.Contains(topics, p.Topic) {
			starts = append(starts, Location{p.Topic, p.Partition, p.Start})
		}
	}
	return starts
}

// DeadLetterProblem returns why brokers cannot write dead letters to a topic, or "" if it finds no
// reason.
func (c *Client) DeadLetterProblem(ctx context.Context, topic string) string {
	if problem := c.nameProblem(ctx, topic); problem != "" {
		return problem
	}
	_, err := c.topic(ctx, topic)
	if errors.Is(err, kerr.UnknownTopicOrPartition) && !c.createsDeadLetterTopics(ctx) {
		return "topic " + topic + " does not exist"
	}
	configs, err := c.adm.DescribeTopicConfigs(ctx, topic)
	if err == nil && configValue(configs, deadLetterOptIn) == "false" {
		return "topic " + topic + " has " + deadLetterOptIn + "=false"
	}
	return ""
}

// nameProblem checks the prefix of a dead-letter topic. Apache Kafka lets a group name any topic,
// and checks the prefix only when it writes a dead letter.
func (c *Client) nameProblem(ctx context.Context, topic string) string {
	if prefix := c.BrokerConfig(ctx, deadLetterPrefix); !strings.HasPrefix(topic, prefix) {
		return fmt.Sprintf("topic %s does not start with %q (%s)", topic, prefix, deadLetterPrefix)
	}
	return ""
}

func (c *Client) createsDeadLetterTopics(ctx context.Context) bool {
	return strings.EqualFold(c.BrokerConfig(ctx, deadLetterAutoCreate), "true")
}

// MayHaveDeadLetters reports whether a redrive from the topic could republish jobs. It is false if
// the topic cannot be read, and true if it is too long to search. The queue need not exist.
func (c *Client) MayHaveDeadLetters(ctx context.Context, name, topic string) bool {
	q := &Queue{Name: name}
	q.addDetail(ctx, func(ctx context.Context) error { return c.countDead(ctx, q, topic) })
	return q.Dead > 0 || q.DeadIsPartial
}
