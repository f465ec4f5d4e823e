package controller

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/order"
	"odradek/core/protocol/ancestry"
)

// repeatedConfigBytesMax limits the response bytes for repeated resources. A small request can name
// the broker 200,000 times, and each description takes 16 KB.
const repeatedConfigBytesMax = 16 << 20

// DescribeConfigs handles a DescribeConfigs request, versions 0 to 4.
//
// For a topic, a group (even a missing one) or this broker it lists all settings, sorted by name.
// For the broker resource "" it lists the cluster-wide overrides. For a logger resource, the caller
// adds the log level. Client metrics have settings only with telemetry.enable.
//
// Errors are per resource: UNKNOWN_TOPIC_OR_PARTITION, INVALID_TOPIC_EXCEPTION, or INVALID_REQUEST
// for another broker. An unknown resource type fails the whole request with INVALID_REQUEST. As in
// Kafka, a repeated resource is described again, but once the repeats exceed
// repeatedConfigBytesMax, further repeats get INVALID_REQUEST. Results may share their Configs.
//   - v1: each value's source, and synonyms on request (KIP-226).
//   - v3: the type, and documentation on request (KIP-569).
func DescribeConfigs(v View, _ *kafka.Caller,
	request *kmsg.DescribeConfigsRequest) *kmsg.DescribeConfigsResponse {
	response := request.ResponseKind().(*kmsg.DescribeConfigsResponse)
	malformed := hasUnknownType(request)
	seen := map[image.Resource]bool{}
	repeatedBytes := 0
	layers := v.Layers()
	described := map[string]*description{}
	for i := range request.Resources {
		resource := &request.Resources[i]
		d := description{view: v, layers: layers, request: request, resource: resource,
			described: described}
		result := kmsg.NewDescribeConfigsResponseResource()
		result.ResourceType, result.ResourceName = resource.ResourceType, resource.ResourceName
		key := image.Resource{Type: record.ResourceType(resource.ResourceType),
			Name: resource.ResourceName}
		var problem *fault
		switch {
		case malformed:
			problem = plainFault(kafka.ErrInvalidRequest)
		case repeatedBytes > repeatedConfigBytesMax && seen[key]:
			problem = faultf(kafka.ErrInvalidRequest,
				"The resource is repeated too many times in the request.")
		default:
			problem = d.describe()
		}
		if seen[key] {
			repeatedBytes += d.bytes
		}
		seen[key] = true
		result.ErrorCode, result.ErrorMessage = problem.fields()
		if result.ErrorMessage == nil {
			result.ErrorMessage = new(string) // empty rather than null, as in Kafka
		}
		if problem == nil {
			result.Configs = d.configs
		}
		response.Resources = append(response.Resources, result)
	}
	return response
}

// hasUnknownType reports whether a request has an unknown resource type.
func hasUnknownType(request *kmsg.DescribeConfigsRequest) bool {
	return slices.ContainsFunc(request.Resources,
		func(r kmsg.DescribeConfigsRequestResource) bool {
			return !isResourceType(record.ResourceType(r.ResourceType))
		})
}

// isResourceType reports whether Kafka defines the resource type.
func isResourceType(kind record.ResourceType) bool {
	switch kind {
	case record.TopicResource, record.BrokerResource, record.BrokerLoggerResource,
		record.ClientMetricsResource, record.GroupResource:
		return true
	}
	return false
}

// description builds the result for one resource.
type description struct {
	view     View
	layers   config.Layers
	request  *kmsg.DescribeConfigsRequest
	resource *kmsg.DescribeConfigsRequestResource
	configs  []kmsg.DescribeConfigsResponseResourceConfig
	// minISR is the result of defaultMinISR, for a topic.
	minISR string
	// bytes is the approximate size of the strings in configs.
	bytes int
	// described holds the request's earlier descriptions; see describeOnce.
	described map[string]*description
}

func (d *description) describe() *fault {
	name := d.resource.ResourceName
	switch record.ResourceType(d.resource.ResourceType) {
	case record.TopicResource:
		if problem := CheckTopicName(name); problem != "" {
			return faultf(kafka.ErrInvalidTopicException, "%s", problem)
		}
		topic := d.view.Image.Topic(name)
		if topic == nil {
			return &fault{code: kafka.ErrUnknownTopicOrPartition}
		}
		overrides := d.view.Image.Config(image.TopicResource(name))
		d.minISR = defaultMinISR(d.layers, overrides, topic.ReplicationFactor())
		d.describeOnce(config.Topics(), overrides, config.FromTopic)
		return nil
	case record.BrokerResource:
		problem := d.view.checkBrokerName(name, "Broker id",
			"expected %d or empty string, but received %s")
		if problem == nil {
			d.describeBroker(name == "")
		}
		return problem
	case record.BrokerLoggerResource:
		if name == "" {
			return faultf(kafka.ErrInvalidRequest, "Broker id must not be empty")
		}
		return d.view.checkBrokerName(name, "Broker id", "expected %d but received %s")
	case record.ClientMetricsResource:
		if name == "" {
			return faultf(kafka.ErrInvalidRequest, "Client metrics subscription name must not be empty")
		}
		if d.layers.Telemetry() {
			own := d.view.Image.Config(image.Resource{Type: record.ClientMetricsResource, Name: name})
			d.describeOnce(config.Subscriptions(), own, config.FromSubscription)
		}
		return nil
	}
	assert.That(d.resource.ResourceType == kmsg.ConfigResourceType(record.GroupResource),
		"the resource type was validated")
	if name == "" {
		return faultf(kafka.ErrInvalidRequest, "Group name must not be empty")
	}
	d.describeOnce(config.Groups(), d.view.Image.Config(image.GroupResource(name)), config.FromGroup)
	return nil
}

// wanted reports whether the request selects a setting. An empty list selects all.
func (d *description) wanted(name string) bool {
	return len(d.resource.ConfigNames) == 0 || slices.Contains(d.resource.ConfigNames, name)
}

// describeOnce is like describeOwn, but resources with equal overrides share one list of settings.
// A list takes several KiB, and tools describe thousands of similar topics at once.
func (d *description) describeOnce(definitions []config.Definition, overrides *image.Config,
	own config.Source) {
	key := fmt.Sprintf("%d%q%q%s", own, overrides.Entries(), d.resource.ConfigNames, d.minISR)
	if earlier := d.described[key]; earlier != nil {
		d.configs = slices.Clip(earlier.configs)
		d.bytes = earlier.bytes
		return
	}
	d.describeOwn(definitions, overrides, own)
	d.described[key] = d
}

// describeOwn adds the settings of a topic, group or subscription. The parameter own is the config
// source to report for values that the resource itself overrides.
func (d *description) describeOwn(definitions []config.Definition, overrides *image.Config,
	own config.Source) {
	for i := range definitions {
		definition := &definitions[i]
		if !d.wanted(definition.Name) ||
			len(d.resource.ConfigNames) == 0 && !definition.Listed(overrides) {
			continue
		}
		value := d.layers.OwnValue(overrides, definition)
		var sets []config.Set
		if _, ok := overrides.Get(definition.Name); ok {
			sets = append(sets, config.Set{Name: definition.Name, Value: value, Source: own})
		}
		if len(definition.Synonyms) > 0 {
			names := make([]string, len(definition.Synonyms))
			for i, synonym := range definition.Synonyms {
				names[i] = synonym.Name
			}
			sets = append(sets, d.synonyms(names[0], names)...)
		} else if own == config.FromGroup {
			// A group setting without a broker synonym lists its default as a synonym. Topic settings do
			// not.
			sets = append(sets, config.Set{Name: definition.Name, Value: definition.Default,
				Source: config.FromDefault})
		}
		if definition.Name == config.MinInsyncReplicas && d.minISR != "" {
			value = d.minISR
			sets[0].Value = value // the default is the only one
		}
		d.add(definition, &value, sets, false)
	}
}

// describeBroker adds this broker's settings, or the cluster-wide overrides.
func (d *description) describeBroker(allBrokers bool) {
	definitions := slices.Concat(config.Brokers(), d.listenerSettings())
	for i := range definitions {
		definition := &definitions[i]
		if !d.wanted(definition.Name) {
			continue
		}
		sets := d.synonyms(definition.Name, familyOf(definition.Name))
		if allBrokers {
			sets = slices.DeleteFunc(sets, func(s config.Set) bool {
				return s.Source != config.FromAllBrokers
			})
			if len(sets) == 0 {
				continue
			}
		}
		var value *string
		if text, _, ok := d.layers.BrokerValue(definition.Name); ok {
			value = &text
		}
		if d.view.adjustHealingDefault(sets) || allBrokers {
			value = &sets[0].Value
		}
		d.add(definition, value, sets, definition.Update == config.ReadOnly)
		if d.view.Static.Sensitive(definition) {
			d.redactLast()
		}
	}
	d.describeExtra(allBrokers)
}

// listenerSettings returns the definitions of the configured settings that have a listener prefix.
func (d *description) listenerSettings() (definitions []config.Definition) {
	var names []string
	for _, entry := range d.view.Static.Entries() {
		names = append(names, entry.Name)
	}
	for _, entry := range slices.Concat(
		d.view.Image.Config(image.BrokerResource(d.view.NodeID)).Entries(),
		d.view.Image.Config(image.ClusterResource()).Entries()) {
		names = append(names, entry.Name)
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if definition, known := config.Broker(name); known && config.IsListenerSetting(name) {
			definitions = append(definitions, *definition)
		}
	}
	return definitions
}

// redactLast marks the last added setting as sensitive and removes its values.
func (d *description) redactLast() {
	entry := &d.configs[len(d.configs)-1]
	entry.IsSensitive, entry.Value = true, nil
	for i := range entry.ConfigSynonyms {
		entry.ConfigSynonyms[i].Value = nil
	}
}

// describeExtra adds the per-broker and cluster-wide overrides that are not in config.Brokers. The
// values of unknown settings are redacted, because they may be secrets.
func (d *description) describeExtra(allBrokers bool) {
	own := d.view.Image.Config(image.BrokerResource(d.view.NodeID))
	all := d.view.Image.Config(image.ClusterResource())
	if allBrokers {
		own = &image.Config{}
	}
	var names []string
	for _, entry := range slices.Concat(own.Entries(), all.Entries()) {
		_, known := config.Broker(entry.Name)
		if !known && d.wanted(entry.Name) && !ancestry.IsHidden(entry.Name) {
			names = append(names, entry.Name)
		}
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		var sets []config.Set
		if value, ok := own.Get(name); ok {
			sets = append(sets, config.Set{Name: name, Value: value, Source: config.FromBroker})
		}
		if value, ok := all.Get(name); ok {
			sets = append(sets, config.Set{Name: name, Value: value, Source: config.FromAllBrokers})
		}
		definition, known := config.Dynamic(name)
		if !known {
			definition = &config.Definition{Name: name}
		}
		d.add(definition, &sets[0].Value, sets, !known)
		d.configs[len(d.configs)-1].Documentation = nil
		if !known {
			d.redactLast()
		}
	}
	order.Sort(d.configs, func(a, b kmsg.DescribeConfigsResponseResourceConfig) int {
		return strings.Compare(a.Name, b.Name)
	})
}

// synonyms returns the configured values of a setting and its synonyms, in order of precedence.
// name is the setting, and names lists it with its synonyms. The result starts at the first value
// that is set under name itself. If name has no value the result is nil, because Kafka then lists
// no synonyms.
func (d *description) synonyms(name string, names []string) []config.Set {
	sets := d.layers.Find(names...)
	at := slices.IndexFunc(sets, func(s config.Set) bool { return s.Name == name })
	if at < 0 {
		return nil
	}
	return sets[at:]
}

// familyOf returns a setting and its synonyms, in order of precedence.
func familyOf(name string) []string {
	for _, family := range [][]string{
		{"log.roll.ms", "log.roll.hours"},
		{"log.roll.jitter.ms", "log.roll.jitter.hours"},
		{"log.retention.ms", "log.retention.minutes", "log.retention.hours"},
	} {
		if slices.Contains(family, name) {
			return family
		}
	}
	if name == "log.flush.interval.ms" {
		return []string{name, "log.flush.scheduler.interval.ms"}
	}
	return []string{name}
}

func (d *description) add(definition *config.Definition, value *string, sets []config.Set,
	readOnly bool) {
	entry := kmsg.NewDescribeConfigsResponseResourceConfig()
	entry.Name, entry.Value, entry.ReadOnly = definition.Name, value, readOnly
	source := config.FromDefault
	if len(sets) > 0 {
		source = sets[0].Source
	}
	entry.Source = kmsg.ConfigSource(source)
	entry.IsDefault = source == config.FromDefault
	entry.ConfigType = kmsg.ConfigType(definition.Type)
	d.bytes += len(definition.Name)
	if value != nil {
		d.bytes += len(*value)
	}
	if d.request.IncludeDocumentation {
		entry.Documentation = &definition.Doc
		d.bytes += len(definition.Doc)
	}
	if d.request.IncludeSynonyms {
		for _, set := range sets {
			synonym := kmsg.NewDescribeConfigsResponseResourceConfigConfigSynonym()
			synonym.Name, synonym.Value = set.Name, &set.Value
			synonym.Source = kmsg.ConfigSource(set.Source)
			entry.ConfigSynonyms = append(entry.ConfigSynonyms, synonym)
			d.bytes += len(set.Name) + len(set.Value)
		}
	}
	d.configs = append(d.configs, entry)
}
