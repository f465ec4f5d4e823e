package model

import (
	"slices"
	"strings"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/order"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// describeConfigs returns the requested settings of topics and of the broker, or all if none are
// requested, sorted by name. An unknown resource type fails the whole request.
//
// Each setting has its value, its source and, on request, its synonyms: the values from all
// sources, in order of precedence.
func (k *Kafka) describeConfigs(x *Exchange, q *kmsg.DescribeConfigsRequest) kmsg.Response {
	response := kmsg.NewPtrDescribeConfigsResponse()
	seen, _ := x.Seen.(*kmsg.DescribeConfigsResponse)
	wrong := slices.ContainsFunc(q.Resources, func(r kmsg.DescribeConfigsRequestResource) bool {
		return !slices.Contains([]int8{ofTopic, ofBroker, ofLogger, ofClientMetrics, ofGroup},
			int8(r.ResourceType))
	})
	for i := range q.Resources {
		d := description{Kafka: k, q: q, requested: &q.Resources[i]}
		if seen != nil && i < len(seen.Resources) {
			d.seen = seen.Resources[i].Configs
		}
		err := errorf(kafka.ErrInvalidRequest, malformed)
		if !wrong {
			err = d.describe()
		}
		one := kmsg.NewDescribeConfigsResponseResource()
		one.ResourceType, one.ResourceName = d.requested.ResourceType, d.requested.ResourceName
		one.ErrorCode, one.ErrorMessage = err.fields()
		if one.ErrorMessage == nil {
			one.ErrorMessage = new(string) // empty, not null
		}
		if err == nil {
			one.Configs = d.configs
		}
		response.Resources = append(response.Resources, one)
	}
	return response
}

// description is the state for describing one resource.
type description struct {
	*Kafka
	q         *kmsg.DescribeConfigsRequest
	requested *kmsg.DescribeConfigsRequestResource
	// seen holds the configs in the observed response.
	seen    []kmsg.DescribeConfigsResponseResourceConfig
	configs []kmsg.DescribeConfigsResponseResourceConfig
}

func (d *description) describe() *apiError {
	name := d.requested.ResourceName
	switch int8(d.requested.ResourceType) {
	case ofTopic:
		if err := validateName(name); err != nil {
			return err
		}
		t := d.topic(name)
		if t == nil {
			return codeError(kafka.ErrUnknownTopicOrPartition)
		}
		d.describeTopic(t)
	case ofBroker:
		if err := d.validateBrokerName(name, "Broker id",
			"expected %d or empty string, but received %s"); err != nil {
			return err
		}
		d.describeBroker(name == "")
	case ofLogger:
		if name == "" {
			return errorf(kafka.ErrInvalidRequest, "Broker id must not be empty")
		}
		d.describeLogger()
		return d.validateBrokerName(name, "Broker id", "expected %d but received %s")
	case ofClientMetrics:
		if name == "" {
			return errorf(kafka.ErrInvalidRequest, "Client metrics subscription name must not be empty")
		}
	case ofGroup:
		if name == "" {
			return errorf(kafka.ErrInvalidRequest, "Group name must not be empty")
		}
		d.configs = d.seen
	}
	return nil
}

func (d *description) describeTopic(t *Topic) {
	definitions := config.Topics()
	for i := range definitions {
		definition := &definitions[i]
		value := d.Value(t, definition.Name)
		var sets []sourcedValue
		if _, ok := valueIn(t.Settings, definition.Name); ok {
			sets = append(sets, sourcedValue{Setting{definition.Name, value}, config.FromTopic})
		} else if definition.Extension && len(d.requested.ConfigNames) == 0 {
			continue
		}
		var standIns []string
		for _, s := range definition.Synonyms {
			standIns = append(standIns, s.Name)
		}
		if len(standIns) > 0 {
			sets = append(sets, valuesFrom(d.Broker.synonyms(standIns...), standIns[0])...)
		}
		d.add(definition, &value, sets, false)
	}
}

// synonyms returns all values of a family of broker settings, which are alternative names such as
// log.roll.ms and log.roll.hours. The values are in order of precedence: by source, then by
// position in family, with defaults last.
func (b *Broker) synonyms(family ...string) []sourcedValue {
	var all []sourcedValue
	for source := config.FromBroker; source <= config.FromStart; source++ {
		for _, name := range family {
			for _, s := range b.explicitValues(name) {
				if s.source == source {
					all = append(all, s)
				}
			}
		}
	}
	for _, name := range family {
		if definition, known := config.Broker(name); known && !definition.Unset {
			all = append(all, sourcedValue{Setting{name, definition.Default}, config.FromDefault})
		}
	}
	return all
}

// valuesFrom returns the tail of sets that starts at the first entry for name, or nil if there is
// no such entry. This drops the synonyms of higher precedence, which Kafka does not report.
func valuesFrom(sets []sourcedValue, name string) []sourcedValue {
	at := slices.IndexFunc(sets, func(s sourcedValue) bool { return s.Name == name })
	if at < 0 {
		return nil
	}
	return sets[at:]
}

// families lists groups of synonymous broker settings, each in order of precedence.
var families = [][]string{
	{"log.roll.ms", "log.roll.hours"},
	{"log.roll.jitter.ms", "log.roll.jitter.hours"},
	{"log.retention.ms", "log.retention.minutes", "log.retention.hours"},
	{"log.flush.interval.ms", "log.flush.scheduler.interval.ms"},
}

// describeBroker describes the broker's settings or, if ofAll is set, only the cluster-wide
// defaults.
func (d *description) describeBroker(ofAll bool) {
	definitions := config.Brokers()
	for i := range definitions {
		definition := &definitions[i]
		family := []string{definition.Name}
		for _, f := range families {
			if slices.Contains(f, definition.Name) &&
				(f[0] != "log.flush.interval.ms" || f[0] == definition.Name) {
				family = f
			}
		}
		sets := valuesFrom(d.Broker.synonyms(family...), definition.Name)
		if ofAll {
			sets = slices.DeleteFunc(sets,
				func(s sourcedValue) bool { return s.source != config.FromAllBrokers })
			if len(sets) == 0 {
				continue
			}
		}
		var value *string
		if len(sets) > 0 {
			value = &sets[0].Value // the first value belongs to the setting itself, not to a synonym
		}
		d.add(definition, value, sets, definition.Update == config.ReadOnly)
	}
	if d.Broker.Apache {
		d.configs = nil // Apache Kafka has different settings: expect the observed ones, added below
	}
	d.describeUnknown(ofAll)
	isOthers := func(c kmsg.DescribeConfigsResponseResourceConfig) bool {
		_, known := config.Broker(c.Name)
		return (!known || d.Broker.Apache || config.IsListenerSetting(c.Name)) && !d.Owns(c.Name)
	}
	for _, c := range d.seen {
		if isOthers(c) {
			d.configs = append(d.configs, c)
		}
	}
	order.SortStable(d.configs, func(a, b kmsg.DescribeConfigsResponseResourceConfig) int {
		return strings.Compare(a.Name, b.Name)
	})
}

// describeUnknown describes the settings that have been set but that the broker does not define.
// Their values are hidden because they may be secrets.
func (d *description) describeUnknown(ofAll bool) {
	var names []string
	for _, s := range slices.Concat(d.Broker.Dynamic, d.Broker.Defaults) {
		if _, known := config.Broker(s.Name); !known && d.Owns(s.Name) {
			names = append(names, s.Name)
		}
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		var sets []sourcedValue
		if _, ok := valueIn(d.Broker.Dynamic, name); ok && !ofAll {
			sets = append(sets, sourcedValue{Setting{Name: name}, config.FromBroker})
		}
		if _, ok := valueIn(d.Broker.Defaults, name); ok {
			sets = append(sets, sourcedValue{Setting{Name: name}, config.FromAllBrokers})
		}
		if len(sets) == 0 || !d.wants(name) {
			continue
		}
		d.add(&config.Definition{Name: name}, nil, sets, true)
		one := &d.configs[len(d.configs)-1]
		one.IsSensitive, one.Documentation = true, nil
		for i := range one.ConfigSynonyms {
			one.ConfigSynonyms[i].Value = nil
		}
	}
}

// wants reports whether a setting was requested.
func (d *description) wants(name string) bool {
	return len(d.requested.ConfigNames) == 0 || slices.Contains(d.requested.ConfigNames, name)
}

func (d *description) add(definition *config.Definition, value *string, sets []sourcedValue,
	readOnly bool) {
	if !d.wants(definition.Name) {
		return
	}
	one := kmsg.NewDescribeConfigsResponseResourceConfig()
	one.Name, one.Value, one.ReadOnly = definition.Name, value, readOnly
	source := config.FromDefault
	if len(sets) > 0 {
		source = sets[0].source
	}
	one.Source, one.IsDefault = kmsg.ConfigSource(source), source == config.FromDefault
	one.ConfigType = kmsg.ConfigType(definition.Type)
	if d.q.IncludeDocumentation {
		one.Documentation = &definition.Doc
	}
	for i := 0; i < len(sets) && d.q.IncludeSynonyms; i++ {
		synonym := kmsg.NewDescribeConfigsResponseResourceConfigConfigSynonym()
		synonym.Name, synonym.Value = sets[i].Name, &sets[i].Value
		synonym.Source = kmsg.ConfigSource(sets[i].source)
		if definition.Type == config.Password {
			synonym.Value = nil
		}
		one.ConfigSynonyms = append(one.ConfigSynonyms, synonym)
	}
	if definition.Type == config.Password {
		one.IsSensitive, one.Value = true, nil
	}
	d.configs = append(d.configs, one)
}
