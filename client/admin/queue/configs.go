package queue

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
)

// The group configs of a queue.
const (
	MaxDeliveries   = "share.delivery.count.limit"
	LockDuration    = "share.record.lock.duration.ms"
	Backoff         = "share.redelivery.backoff.ms"
	BackoffMax      = "share.redelivery.backoff.max.ms"
	DeadLetterTopic = "errors.deadletterqueue.topic.name"
	copyRecord      = "errors.deadletterqueue.copy.record.enable"
	autoOffsetReset = "share.auto.offset.reset"
	isolationLevel  = "share.isolation.level"

	backoffMultiplier = "share.redelivery.backoff.multiplier"
)

// deadLetterOptIn is the topic config that lets brokers write dead letters to a topic.
const deadLetterOptIn = "errors.deadletterqueue.group.enable"

// The broker configs for dead-letter topics.
const (
	deadLetterPrefix     = "errors.deadletterqueue.topic.name.prefix"
	deadLetterAutoCreate = "errors.deadletterqueue.auto.create.topics.enable"
)

// Config is the effective value of a group config.
type Config struct {
	Value string
	// Explicit reports whether the value is set on the resource, as opposed to being a default.
	Explicit bool
}

// Settings returns the group configs. Odradek omits its own extension configs unless they are set
// or requested by name, so a second request asks for them by name.
func (c *Client) Settings(ctx context.Context, name string) (map[string]Config, error) {
	configs, err := describeConfigs(ctx, c.kafka, name, nil)
	if err != nil {
		return nil, err
	}
	extensions, err := describeConfigs(ctx, c.kafka, name,
		[]string{Backoff, BackoffMax, backoffMultiplier, DeadLetterTopic, copyRecord})
	maps.Copy(configs, extensions)
	return configs, err
}

func describeConfigs(
	ctx context.Context, broker kmsg.Requestor, name string, keys []string,
) (map[string]Config, error) {
	op := "describe the configs of queue " + name
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.Resources = []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: name, ConfigNames: keys}}
	response, err := request.RequestWith(ctx, broker)
	if err != nil || len(response.Resources) != 1 {
		return nil, wrap(op, cmp.Or(err, admin.ErrMissingResult))
	}
	resource, configs := response.Resources[0], map[string]Config{}
	for _, config := range resource.Configs {
		configs[config.Name] = Config{Value: *cmp.Or(config.Value, new("")),
			Explicit: config.Source == kmsg.ConfigSourceGroupConfig}
	}
	return configs, admin.ResponseError(op, resource.ErrorCode, resource.ErrorMessage)
}

// alterConfigs sets group configs. A nil value restores the default.
func (c *Client) alterConfigs(
	ctx context.Context, name string, values map[string]*string, validateOnly bool,
) error {
	if len(values) == 0 {
		return nil
	}
	resource := kmsg.IncrementalAlterConfigsRequestResource{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: name}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		config := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Value: values[key]}
		if config.Value == nil {
			config.Op = kmsg.IncrementalAlterConfigOpDelete
		}
		resource.Configs = append(resource.Configs, config)
	}
	op := "configure queue " + name
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources, request.ValidateOnly = append(request.Resources, resource), validateOnly
	response, err := request.RequestWith(ctx, c.kafka)
	if err != nil || len(response.Resources) != 1 {
		return wrap(op, cmp.Or(err, admin.ErrMissingResult))
	}
	return admin.ResponseError(op, response.Resources[0].ErrorCode, response.Resources[0].ErrorMessage)
}

// BrokerConfig returns the value of a config on one of the brokers, or "" if it cannot be read.
func (c *Client) BrokerConfig(ctx context.Context, key string) string {
	ctx, cancel := context.WithTimeout(ctx, detailTimeout)
	defer cancel()
	brokers, err := c.adm.ListBrokers(ctx)
	if err != nil || len(brokers) == 0 {
		return ""
	}
	configs, _ := c.adm.DescribeBrokerConfigs(ctx, brokers[0].NodeID) // empty after an error
	return configValue(configs, key)
}

// configValue returns the value of a config, or "". resources must have at most one element.
func configValue(resources kadm.ResourceConfigs, key string) string {
	return findConfig(resources, key).Value
}

// findConfig is like configValue, but also reports whether the config is set on the topic.
func findConfig(resources kadm.ResourceConfigs, key string) Config {
	for _, resource := range resources {
		for _, config := range resource.Configs {
			if config.Key == key {
				return Config{config.MaybeValue(), config.Source == kmsg.ConfigSourceDynamicTopicConfig}
			}
		}
	}
	return Config{}
}

// LimitValue returns a suffix for an error message that ends with the name of a group.* broker
// config. The suffix is ", which is VALUE", with that config's current value. It returns "" for any
// other message, or if the value cannot be read.
func (c *Client) LimitValue(ctx context.Context, message string) string {
	key := message[strings.LastIndex(message, " ")+1:]
	if !strings.HasPrefix(key, "group.") {
		return ""
	}
	value := c.BrokerConfig(ctx, key)
	if value == "" {
		return ""
	}
	if d, err := time.ParseDuration(value + "ms"); err == nil && strings.HasSuffix(key, ".ms") {
		value += " (" + d.String() + ")"
	}
	return ", which is " + value
}
