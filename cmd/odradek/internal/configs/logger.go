package configs

import (
	"cmp"
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// loggerKind is the resource type for a broker's log level, which kadm does not support.
const loggerKind = "broker-logger"

func describeLogger(ctx context.Context, client *kgo.Client, id int32) (
	all kadm.ResourceConfigs, err error) {
	q := kmsg.NewPtrDescribeConfigsRequest()
	q.Resources = []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeBrokerLogger, ResourceName: fmt.Sprint(id)}}
	response, err := q.RequestWith(ctx, client)
	if err != nil {
		return nil, err
	}
	for _, r := range response.Resources {
		var one kadm.ResourceConfig
		for _, c := range r.Configs {
			one.Configs = append(one.Configs, kadm.Config{Key: c.Name, Value: c.Value, Source: c.Source})
		}
		one.Err, one.ErrMessage = kerr.ErrorForCode(r.ErrorCode), *cmp.Or(r.ErrorMessage, new(""))
		all = append(all, one)
	}
	return all, nil
}

func (o *configsAlter) alterLogger(ctx context.Context, client *kgo.Client, id int32,
	changes []kadm.AlterConfig) (all kadm.AlterConfigsResponses, err error) {
	logger := kmsg.IncrementalAlterConfigsRequestResource{
		ResourceType: kmsg.ConfigResourceTypeBrokerLogger, ResourceName: fmt.Sprint(id)}
	for _, c := range changes {
		logger.Configs = append(logger.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{
			Name: c.Name, Op: kmsg.IncrementalAlterConfigOp(c.Op), Value: c.Value})
	}
	q := kmsg.NewPtrIncrementalAlterConfigsRequest()
	q.Resources, q.ValidateOnly = append(q.Resources, logger), o.dryRun
	response, err := q.RequestWith(ctx, client)
	if err != nil {
		return nil, err
	}
	for _, r := range response.Resources {
		var one kadm.AlterConfigsResponse
		one.Err, one.ErrMessage = kerr.ErrorForCode(r.ErrorCode), *cmp.Or(r.ErrorMessage, new(""))
		all = append(all, one)
	}
	return all, nil
}
