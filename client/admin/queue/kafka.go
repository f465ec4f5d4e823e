package queue

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// deadLetterLevel is the share.version from which Apache Kafka writes dead letters. Odradek writes
// them at every level.
const deadLetterLevel = 2

// CheckDeadLetters returns an error if an Apache Kafka broker is known to discard the failed jobs
// of a queue although it has a dead-letter topic. An Odradek broker keeps such jobs until it can
// write their dead letters.
//
// Kafka 4.4 discards them at share.version 1, if the topic's name lacks the prefix, and after at
// most five attempts to write to a topic that is missing, has not opted in or is unavailable. The
// leader of the job's partition decides, so one Kafka broker is enough.
func (c *Client) CheckDeadLetters(ctx context.Context, name, topic string) error {
	return c.checkKafka(ctx, name, topic, c.DeadLetterProblem)
}

// checkKafka is CheckDeadLetters with the function that finds a problem with the topic.
func (c *Client) checkKafka(ctx context.Context, name, topic string,
	findProblem func(ctx context.Context, topic string) string) error {
	ctx, cancel := context.WithTimeout(ctx, detailTimeout)
	defer cancel()
	if topic == "" {
		return nil
	}
	problem := findProblem(ctx, topic)
	if level, err := c.featureLevel(ctx, shareFeature); err == nil && level < deadLetterLevel {
		problem = fmt.Sprintf("they need Kafka 4.4 and `odradek features upgrade %s=%d`",
			shareFeature, deadLetterLevel)
	}
	if problem == "" || !c.hasKafkaBroker(ctx, name) {
		return nil
	}
	return fmt.Errorf("the cluster's Apache Kafka brokers discard failed jobs instead of writing "+
		"dead letters: %s", problem)
}

// hasKafkaBroker reports whether a broker is known to lack Odradek's queue extensions.
func (c *Client) hasKafkaBroker(ctx context.Context, name string) bool {
	brokers, _ := c.adm.ListBrokers(ctx) // empty after an error
	lacks := make([]bool, len(brokers))
	var requests sync.WaitGroup
	for i, b := range brokers {
		requests.Go(func() { lacks[i] = lacksExtensions(ctx, c.kafka.Broker(int(b.NodeID)), name) })
	}
	requests.Wait()
	return slices.Contains(lacks, true)
}

func lacksExtensions(ctx context.Context, broker kmsg.Requestor, name string) bool {
	configs, err := describeConfigs(ctx, broker, name, []string{Backoff})
	_, extended := configs[Backoff]
	return err == nil && !extended
}
