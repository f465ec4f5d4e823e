package model

import (
	"slices"
	"strings"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/order"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// describeConfigs tells the settings of topics and of the broker, in the order of their names:
// those that are asked for, or all if none are. A resource of a kind that there is not makes the
// whole request wrong.
//
// Each setting has its value, who has set it, and on request its synonyms: everything that is set
// anywhere and would hold if what comes before were not set.
func (k *Kafka) describeConfigs(x *Exchange, q *kmsg.DescribeConfigsRequest) kmsg.Response {
	answer := kmsg.NewPtrDescribeConfigsResponse()
	seen, _ := x.Seen.(*kmsg.DescribeConfigsResponse)
	wrong := slices.ContainsFunc(q.Resources, func(r kmsg.DescribeConfigsRequestResource) bool {
		return !slices.Contains([]int8{ofTopic, ofBroker, ofLogger, ofClientMetrics, ofGroup},
			int8(r.ResourceType))
	})
	for i := range q.Resources {
		d := description{Kafka: k, q: q, asked: &q.Resources[i]}
		if seen != nil && i < len(seen.Resources) {
			d.seen = seen.Resources[i].Configs
		}
		why := refuse(kafka.ErrInvalidRequest, malformed)
		if !wrong {
			why = d.describe()
		}
		one := kmsg.NewDescribeConfigsResponseResource()
		one.ResourceType, one.ResourceName = d.asked.ResourceType, d.asked.ResourceName
		one.ErrorCode, one.ErrorMessage = why.answer()
		if one.ErrorMessage == nil {
			one.ErrorMessage = new(string) // empty, not null
		}
		if why == nil {
			one.Configs = d.configs
		}
		answer.Resources = append(answer.Resources, one)
	}
	return answer
}

// description is a resource in work.
type description struct {
	*Kafka
	q     *kmsg.DescribeConfigsRequest
	asked *kmsg.DescribeConfigsRequestResource
	// seen is what the answer has.
	seen    []kmsg.DescribeConfigsResponseResourceConfig
	configs []kmsg.DescribeConfigsResponseResourceConfig
}

func (d *description) describe() *refusal {
	name := d.asked.ResourceName
	switch int8(d.asked.ResourceType) {
	case ofTopic:
		if why := refuseName(name); why != nil {
			return why
		}
		t := d.topic(name)
		if t == nil {
			return refuseBriefly(kafka.ErrUnknownTopicOrPartition)
		}
		d.describeTopic(t)
	case ofBroker:
		if why := d.refuseBroker(name, "Broker id",
			"expected %d or empty string, but received %s"); why != nil {
			return why
		}
		d.describeBroker(name == "")
	case ofLogger:
		if name == "" {
			return refuse(kafka.ErrInvalidRequest, "Broker id must not be empty")
		}
		d.describeLogger()
		return d.refuseBroker(name, "Broker id", "expected %d but received %s")
	case ofClientMetrics:
		if name == "" {
			return refuse(kafka.ErrInvalidRequest, "Client metrics subscription name must not be empty")
		}
	case ofGroup:
		if name == "" {
			return refuse(kafka.ErrInvalidRequest, "Group name must not be empty")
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
		var sets []set
		if _, ok := valueIn(t.Settings, definition.Name); ok {
			sets = append(sets, set{Setting{definition.Name, value}, config.FromTopic})
		} else if definition.Extension && len(d.asked.ConfigNames) == 0 {
			continue
		}
		var standIns []string
		for _, s := range definition.Synonyms {
			standIns = append(standIns, s.Name)
		}
		if len(standIns) > 0 {
			sets = append(sets, from(d.Broker.synonyms(standIns...), standIns[0])...)
		}
		d.add(definition, &value, sets, false)
	}
}

// synonyms is what is set for a setting of the node and those that stand in for it, the one that
// holds first: by place, then in their order, the defaults last.
func (b *Broker) synonyms(family ...string) []set {
	var all []set
	for source := config.FromBroker; source <= config.FromStart; source++ {
		for _, name := range family {
			for _, s := range b.sets(name) {
				if s.source == source {
					all = append(all, s)
				}
			}
		}
	}
	for _, name := range family {
		if definition, known := config.Broker(name); known && !definition.Unset {
			all = append(all, set{Setting{name, definition.Default}, config.FromDefault})
		}
	}
	return all
}

// from are the values from the first of a setting itself on; none if it has no value. What stands
// before is not told.
func from(sets []set, name string) []set {
	at := slices.IndexFunc(sets, func(s set) bool { return s.Name == name })
	if at < 0 {
		return nil
	}
	return sets[at:]
}

// families are the settings of a node that stand in for those before them.
var families = [][]string{
	{"log.roll.ms", "log.roll.hours"},
	{"log.roll.jitter.ms", "log.roll.jitter.hours"},
	{"log.retention.ms", "log.retention.minutes", "log.retention.hours"},
	{"log.flush.interval.ms", "log.flush.scheduler.interval.ms"},
}

// describeBroker tells the broker's settings, or only what was set for all brokers.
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
		sets := from(d.Broker.synonyms(family...), definition.Name)
		if ofAll {
			sets = slices.DeleteFunc(sets, func(s set) bool { return s.source != config.FromAllBrokers })
			if len(sets) == 0 {
				continue
			}
		}
		var value *string
		if len(sets) > 0 {
			value = &sets[0].Value // the first is the setting's own
		}
		d.add(definition, value, sets, definition.Update == config.ReadOnly)
	}
	if d.Broker.Apache {
		d.configs = nil // it has other settings, and more
	}
	d.describeKept(ofAll)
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

// describeKept tells of settings that nobody knows, but that they are set: a value may be a secret.
func (d *description) describeKept(ofAll bool) {
	var names []string
	for _, s := range slices.Concat(d.Broker.Dynamic, d.Broker.Defaults) {
		if _, known := config.Broker(s.Name); !known && d.Owns(s.Name) {
			names = append(names, s.Name)
		}
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		var sets []set
		if _, ok := valueIn(d.Broker.Dynamic, name); ok && !ofAll {
			sets = append(sets, set{Setting{Name: name}, config.FromBroker})
		}
		if _, ok := valueIn(d.Broker.Defaults, name); ok {
			sets = append(sets, set{Setting{Name: name}, config.FromAllBrokers})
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

// wants reports whether a setting is asked for.
func (d *description) wants(name string) bool {
	return len(d.asked.ConfigNames) == 0 || slices.Contains(d.asked.ConfigNames, name)
}

func (d *description) add(definition *config.Definition, value *string, sets []set, readOnly bool) {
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
