package franz

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/protocol/statetopic"
)

// DeclareState has the brokers back up a state topic that an operator or version 0.4 has created
// under an unusual name. It does nothing if the topic has statetopic.Setting, or the brokers do not
// show that setting.
func (g *Gateway) DeclareState(topic string, kind statetopic.Kind) error {
	if statetopic.Of(topic, "") == kind {
		return nil
	}
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{
			{Name: statetopic.Setting, Value: new(string(kind))}}}}
	err := g.call("declare a state topic", func(ctx context.Context) error {
		if undeclared, err := g.isUndeclared(ctx, topic); !undeclared {
			return err
		}
		response, err := request.RequestWith(ctx, g.admin)
		if err != nil || len(response.Resources) == 0 {
			return err
		}
		return kerr.ErrorForCode(response.Resources[0].ErrorCode)
	})
	if err != nil {
		return fmt.Errorf("%w; run `odradek topics alter %s -c %s=%s`",
			err, topic, statetopic.Setting, kind)
	}
	return nil
}

func (g *Gateway) isUndeclared(ctx context.Context, topic string) (bool, error) {
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceName: topic,
		ResourceType: kmsg.ConfigResourceTypeTopic, ConfigNames: []string{statetopic.Setting}}}
	response, err := request.RequestWith(ctx, g.admin)
	if err != nil || len(response.Resources) == 0 {
		return false, err
	}
	for _, c := range response.Resources[0].Configs {
		if c.Name == statetopic.Setting {
			return c.Value == nil || *c.Value == "", nil
		}
	}
	return false, nil
}
