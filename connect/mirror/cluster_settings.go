package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// describedSettings are the settings that a topic has. Overrides are those that are not the
// broker's defaults.
type describedSettings struct {
	All, Overrides map[string]string
	Err            error
}

// Describe returns the named settings of each topic, or all if there are no names.
func (c *cluster) Describe(
	ctx context.Context, topics []string, names ...string,
) map[string]describedSettings {
	if len(topics) == 0 {
		return nil
	}
	request := kmsg.NewPtrDescribeConfigsRequest()
	for _, topic := range topics {
		request.Resources = append(request.Resources, kmsg.DescribeConfigsRequestResource{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic, ConfigNames: names})
	}
	response, err := request.RequestWith(ctx, c.Client)
	described := map[string]describedSettings{}
	for _, topic := range topics {
		described[topic] = describedSettings{Err: cmp.Or[error](err, kerr.UnknownTopicOrPartition)}
	}
	if err != nil {
		return described
	}
	for _, topic := range response.Resources {
		s := describedSettings{All: map[string]string{}, Overrides: map[string]string{},
			Err: kerr.ErrorForCode(topic.ErrorCode)}
		for _, setting := range topic.Configs {
			if setting.Value == nil {
				continue
			}
			s.All[setting.Name] = *setting.Value
			if setting.Source == kmsg.ConfigSourceDynamicTopicConfig {
				s.Overrides[setting.Name] = *setting.Value
			}
		}
		described[topic.ResourceName] = s
	}
	return described
}

// Alter changes settings of a topic. A setting that the broker rejects does not hold up the others.
func (c *cluster) Alter(ctx context.Context, topic string, changes []kadm.AlterConfig) error {
	if len(changes) == 0 {
		return nil
	}
	all, err := c.Admin.AlterTopicConfigs(ctx, changes, topic)
	altered, missing := all.On(topic, nil)
	err = cmp.Or(err, missing, altered.Err)
	rejected := errors.Is(err, kerr.InvalidConfig) || errors.Is(err, kerr.PolicyViolation)
	if rejected && len(changes) > 1 {
		return errors.Join(c.Alter(ctx, topic, changes[:1]), c.Alter(ctx, topic, changes[1:]))
	} else if err != nil {
		return fmt.Errorf("alter topic %s: %w %s", topic, err, altered.ErrMessage)
	}
	return nil
}
