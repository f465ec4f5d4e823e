package queue

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"regexp"
)

const (
	// defaultBackoffMs spreads the default five deliveries over 30 seconds, which outlasts the restart
	// of a service that the workers call.
	defaultBackoffMs = "2000"
	// topicNameMax is the longest name of a topic.
	topicNameMax = 249
)

// ErrDefaultTopic accompanies an error about a dead-letter topic that WithDefaults has chosen.
var ErrDefaultTopic = errors.New("the default dead-letter topic cannot be used")

var notInTopicName = regexp.MustCompile(`[^a-zA-Z0-9._-]`)

// WithDefaults adds the configs without which a queue loses jobs or runs aborted ones: a backoff, a
// dead-letter topic and read_committed. It leaves out those that the Spec or the group sets, and
// those that a broker of the cluster would ignore.
func (c *Client) WithDefaults(ctx context.Context, spec Spec) (Spec, error) {
	current, err := c.Settings(ctx, spec.Name)
	if err != nil {
		return spec, err
	}
	lacks := func(key string) bool {
		config, supported := current[key]
		_, given := spec.Configs[key]
		return supported && !given && !config.Explicit
	}
	configs := map[string]*string{}
	maps.Copy(configs, spec.Configs)
	if lacks(isolationLevel) {
		configs[isolationLevel] = new("read_committed")
	}
	hasKafka := c.hasKafkaBroker(ctx, spec.Name)
	if lacks(Backoff) && !hasKafka {
		configs[Backoff] = new(defaultBackoffMs)
	}
	level, err := c.featureLevel(ctx, shareFeature)
	if lacks(DeadLetterTopic) && (!hasKafka || level >= deadLetterLevel) {
		prefix := cmp.Or(c.BrokerConfig(ctx, deadLetterPrefix), "dlq.")
		topic := prefix + notInTopicName.ReplaceAllString(spec.Name, "-")
		configs[DeadLetterTopic] = new(topic[:min(len(topic), topicNameMax)])
		spec.defaultTopic = true
	}
	spec.Configs = configs
	return spec, err
}
