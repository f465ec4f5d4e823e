package restore

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
)

// byResource splits configs into those of each resource.
func byResource(configs []remote.Config) (all [][]remote.Config) {
	order := func(a, b remote.Config) int {
		return cmp.Or(cmp.Compare(a.ResourceType, b.ResourceType), cmp.Compare(a.Resource, b.Resource))
	}
	for i, c := range slices.SortedStableFunc(slices.Values(configs), order) {
		if i == 0 || order(all[len(all)-1][0], c) != 0 {
			all = append(all, nil)
		}
		all[len(all)-1] = append(all[len(all)-1], c)
	}
	return all
}

func describeResource(c remote.Config) string {
	if kmsg.ConfigResourceType(c.ResourceType) == kmsg.ConfigResourceTypeBroker {
		return "all brokers"
	}
	return fmt.Sprintf("%v %s", kmsg.ConfigResourceType(c.ResourceType), c.Resource)
}

// planConfigs keeps the configs that the cluster has not set and would accept.
func (p *Plan) planConfigs(t *task.Task) error {
	var kept []remote.Config
	for _, configs := range byResource(p.backup.configs) {
		current, err := p.dynamicConfigs(t, kafka.NoBroker, configs[0])
		if err != nil {
			return err
		}
		configs = slices.DeleteFunc(configs, func(c remote.Config) bool {
			value, set := current[c.Name]
			if set && value != nil && *value != c.Value {
				p.warnf("%s of %s stays %s; the backup has %s", c.Name, describeResource(c), *value, c.Value)
			}
			// Without it, a leader could serve an empty log in place of the restored one.
			return set || c.Name == RecoveryRequired
		})
		if err := p.setConfigs(t, configs, true); isRetriable(err) {
			return err
		} else if err != nil {
			configs = slices.DeleteFunc(configs, func(c remote.Config) bool {
				err := p.setConfigs(t, []remote.Config{c}, true)
				if err != nil {
					p.warnf("%s is not restored: %v", c.Name, err)
				}
				return err != nil
			})
		}
		kept = append(kept, configs...)
	}
	p.backup.configs = kept
	return nil
}

// RecoveryRequired is a broker setting that must not be false during a restore.
const RecoveryRequired = "remote.storage.recovery.required"

// dynamicConfigs returns what is set on the resource of a config. A sensitive value is nil.
func (p *Plan) dynamicConfigs(t *task.Task, broker kafka.BrokerID, of remote.Config) (
	map[string]*string, error) {
	q, values := kmsg.NewPtrDescribeConfigsRequest(), map[string]*string{}
	q.Resources = []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceType(of.ResourceType), ResourceName: of.Resource}}
	err := callAt(t, p.client, broker, q, func(r *kmsg.DescribeConfigsResponse) (err error) {
		for _, resource := range r.Resources {
			err = cmp.Or(err, codeError(resource.ErrorCode, resource.ErrorMessage))
			for _, c := range resource.Configs {
				inherited := c.Source == kmsg.ConfigSourceDefaultConfig ||
					c.Source == kmsg.ConfigSourceStaticBrokerConfig ||
					c.Source == kmsg.ConfigSourceDynamicDefaultBrokerConfig && of.Resource != ""
				if !inherited {
					values[c.Name] = c.Value
				}
			}
		}
		return err
	})
	return values, wrap(err, "read the configs of %s", describeResource(of))
}

// setConfigs sets or validates configs of one resource.
func (p *Plan) setConfigs(t *task.Task, configs []remote.Config, validate bool) error {
	if len(configs) == 0 {
		return nil
	}
	resource := kmsg.IncrementalAlterConfigsRequestResource{
		ResourceType: kmsg.ConfigResourceType(configs[0].ResourceType), ResourceName: configs[0].Resource}
	for _, c := range configs {
		resource.Configs = append(resource.Configs,
			kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: c.Name, Value: &c.Value})
	}
	err := p.alterConfigs(t, resource, validate)
	return wrap(err, "set the configs of %s", describeResource(configs[0]))
}

func (p *Plan) alterConfigs(t *task.Task, resource kmsg.IncrementalAlterConfigsRequestResource,
	validate bool) error {
	q := kmsg.NewPtrIncrementalAlterConfigsRequest()
	q.Resources, q.ValidateOnly = append(q.Resources, resource), validate
	return call(t, p.client, q, func(r *kmsg.IncrementalAlterConfigsResponse) (err error) {
		for _, result := range r.Resources {
			err = cmp.Or(err, codeError(result.ErrorCode, result.ErrorMessage))
		}
		return err
	})
}
