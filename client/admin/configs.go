package admin

import (
	"cmp"
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// configResourcesMax is the number of resources per request, which bounds the response size and the
// number of metadata records.
const configResourcesMax = 500

// DescribeConfigs returns the configs of resources of any type. kadm supports only topics and
// brokers, and fails entirely if one resource is not authorized.
func DescribeConfigs(ctx context.Context, client kmsg.Requestor, kind kmsg.ConfigResourceType,
	names ...string) (kadm.ResourceConfigs, error) {
	return describeConfigKeys(ctx, client, kind, nil, names...)
}

// describeConfigKeys returns only the configs in keys, unless keys is nil.
func describeConfigKeys(ctx context.Context, client kmsg.Requestor, kind kmsg.ConfigResourceType,
	keys []string, names ...string) (all kadm.ResourceConfigs, err error) {
	for chunk := range slices.Chunk(names, configResourcesMax) {
		q := kmsg.NewPtrDescribeConfigsRequest()
		for _, name := range chunk {
			q.Resources = append(q.Resources,
				kmsg.DescribeConfigsRequestResource{ResourceType: kind, ResourceName: name, ConfigNames: keys})
		}
		response, err := q.RequestWith(ctx, client)
		if err != nil {
			return nil, err
		}
		for _, r := range response.Resources {
			one := kadm.ResourceConfig{Name: r.ResourceName, Err: kerr.ErrorForCode(r.ErrorCode),
				ErrMessage: *cmp.Or(r.ErrorMessage, new(""))}
			for _, c := range r.Configs {
				one.Configs = append(one.Configs,
					kadm.Config{Key: c.Name, Value: c.Value, Sensitive: c.IsSensitive, Source: c.Source})
			}
			slices.SortFunc(one.Configs, func(a, b kadm.Config) int { return cmp.Compare(a.Key, b.Key) })
			all = append(all, one)
		}
	}
	slices.SortFunc(all, func(a, b kadm.ResourceConfig) int { return cmp.Compare(a.Name, b.Name) })
	return all, nil
}

// ConfigUpdate is an incremental change to the configs of resources of any type.
type ConfigUpdate struct {
	Kind         kmsg.ConfigResourceType
	Names        []string
	Changes      []kadm.AlterConfig
	ValidateOnly bool
}

// Apply sends the update and returns the first error, labelled with op.
func (u ConfigUpdate) Apply(ctx context.Context, client kmsg.Requestor, op string) error {
	var configs []kmsg.IncrementalAlterConfigsRequestResourceConfig
	for _, c := range u.Changes {
		configs = append(configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{
			Name: c.Name, Op: kmsg.IncrementalAlterConfigOp(c.Op), Value: c.Value})
	}
	applied := false
	for chunk := range slices.Chunk(u.Names, configResourcesMax) {
		q := kmsg.NewPtrIncrementalAlterConfigsRequest()
		q.ValidateOnly = u.ValidateOnly
		for _, name := range chunk {
			q.Resources = append(q.Resources, kmsg.IncrementalAlterConfigsRequestResource{
				ResourceType: u.Kind, ResourceName: name, Configs: configs})
		}
		response, err := q.RequestWith(ctx, client)
		if err != nil {
			return PartialIf(applied, wrap(op, err))
		}
		for _, r := range response.Resources {
			applied = applied || r.ErrorCode == 0 && !u.ValidateOnly
			if err == nil {
				err = ResponseError(op, r.ErrorCode, r.ErrorMessage)
			}
		}
		if err != nil {
			return PartialIf(applied, err)
		}
	}
	return nil
}
