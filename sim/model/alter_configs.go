package model

import (
	"slices"
	"strconv"
	"strings"

	"odradek/core/kafka"
	"odradek/core/metadata/config"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Kinds of resources that have settings.
const (
	ofTopic         = int8(kmsg.ConfigResourceTypeTopic)
	ofBroker        = int8(kmsg.ConfigResourceTypeBroker)
	ofLogger        = int8(kmsg.ConfigResourceTypeBrokerLogger)
	ofClientMetrics = 16
	ofGroup         = 32
)

// change is what a request does to one setting. A value of nil takes it back.
type change struct {
	name  string
	op    kmsg.IncrementalAlterConfigOp
	value *string
}

// alterConfigs changes settings in the old way: what is not listed is taken back.
func (k *Kafka) alterConfigs(q *kmsg.AlterConfigsRequest) kmsg.Response {
	answer := kmsg.NewPtrAlterConfigsResponse()
	a := alteration{Kafka: k, validateOnly: q.ValidateOnly, replaces: true}
	for _, r := range q.Resources {
		a.named = append(a.named, resource{int8(r.ResourceType), r.ResourceName})
	}
	for i, r := range q.Resources {
		var changes []change
		for _, s := range r.Configs {
			changes = append(changes, change{name: s.Name, value: s.Value})
		}
		one := kmsg.NewAlterConfigsResponseResource()
		one.ResourceType, one.ResourceName = r.ResourceType, r.ResourceName
		one.ErrorCode, one.ErrorMessage = a.alter(a.named[i], changes).answer()
		answer.Resources = append(answer.Resources, one)
	}
	return answer
}

// incrementalAlterConfigs sets settings, takes them back, and adds items to lists or takes them
// away.
func (k *Kafka) incrementalAlterConfigs(q *kmsg.IncrementalAlterConfigsRequest) kmsg.Response {
	answer := kmsg.NewPtrIncrementalAlterConfigsResponse()
	a := alteration{Kafka: k, validateOnly: q.ValidateOnly}
	for _, r := range q.Resources {
		a.named = append(a.named, resource{int8(r.ResourceType), r.ResourceName})
	}
	for i, r := range q.Resources {
		var changes []change
		for _, s := range r.Configs {
			changes = append(changes, change{s.Name, s.Op, s.Value})
		}
		one := kmsg.NewIncrementalAlterConfigsResponseResource()
		one.ResourceType, one.ResourceName = r.ResourceType, r.ResourceName
		one.ErrorCode, one.ErrorMessage = a.alter(a.named[i], changes).answer()
		answer.Resources = append(answer.Resources, one)
	}
	return answer
}

// resource is something that has settings.
type resource struct {
	kind int8
	name string
}

// alteration is a request in work.
type alteration struct {
	*Kafka
	named        []resource
	validateOnly bool
	// replaces: what is not listed is taken back.
	replaces bool
}

// alter changes the settings of a resource, all or none:
//
//   - each resource, and each of its settings, may be named once;
//   - only to take a setting back is there no value;
//   - then the kind of the resource counts;
//   - at last what its settings would be.
func (a *alteration) alter(r resource, changes []change) *refusal {
	const code = kafka.ErrInvalidRequest
	var names, nulls []string
	for _, c := range changes {
		names = append(names, c.name)
		if c.value == nil && c.op != kmsg.IncrementalAlterConfigOpDelete {
			nulls = append(nulls, c.name)
		}
	}
	same := 0
	for _, other := range a.named {
		if other == r {
			same++
		}
	}
	switch {
	case same > 1:
		return refuse(code, "Each resource must appear at most once.")
	case a.replaces && r.kind == ofLogger:
		return refuse(code, "Unknown resource type %d", r.kind)
	case len(repeated(names)) > 0:
		return refuse(code, "Error due to duplicate config keys")
	case len(nulls) > 0:
		return refuse(code, "Null value not supported for : %s", strings.Join(nulls, ", "))
	}
	switch r.kind {
	case ofTopic:
		return a.alterTopic(r.name, changes)
	case ofBroker:
		return a.alterBroker(r.name, changes)
	case ofGroup:
		return a.alterGroup(r.name, changes)
	case ofClientMetrics:
		return refuse(code, "Client metrics subscriptions require telemetry.enable=true")
	case ofLogger:
		return a.alterLogger(r.name, changes)
	}
	return refuse(code, "Unknown resource type %d", r.kind)
}

func (a *alteration) alterTopic(name string, changes []change) *refusal {
	t := a.topic(name)
	changed := &Topic{Name: name}
	if t != nil {
		changed.Settings = t.Settings
	}
	settings, why := a.changed(changed.Settings, changes, config.Topic, refuseNoList)
	if why != nil {
		return why
	}
	changed.Settings = settings
	if name == "" {
		return refuse(kafka.ErrInvalidRequest, "Default topic resources are not allowed.")
	}
	if why := refuseName(name); why != nil {
		return why
	}
	if why := a.refuseSettings(changed); why != nil {
		return why
	}
	if t == nil {
		return refuse(kafka.ErrUnknownTopicOrPartition, "The topic '%s' does not exist.", name)
	}
	if !a.validateOnly {
		t.Settings = settings
	}
	return nil
}

// refuseNoList refuses a change that only lists can have, to a setting of a topic or group.
func refuseNoList(operation, name string, _ bool) *refusal {
	return refuse(kafka.ErrInvalidConfig, "Can't %s to key %s because its type is not LIST.",
		operation, name)
}

// changed is what settings become. A change that only lists can have is refused by noList.
func (a *alteration) changed(settings Settings, changes []change,
	find func(string) (*config.Definition, bool),
	noList func(operation, name string, known bool) *refusal) (Settings, *refusal) {
	if a.replaces {
		settings = nil
	}
	for _, c := range changes {
		switch c.op {
		case kmsg.IncrementalAlterConfigOpSet:
			settings = with(settings, c.name, *c.value)
		case kmsg.IncrementalAlterConfigOpDelete:
			settings = without(settings, c.name)
		case kmsg.IncrementalAlterConfigOpAppend, kmsg.IncrementalAlterConfigOpSubtract:
			definition, known := find(c.name)
			if !known || definition.Type != config.List {
				operation := map[bool]string{true: "APPEND", false: "SUBTRACT"}
				return nil, noList(operation[c.op == kmsg.IncrementalAlterConfigOpAppend], c.name, known)
			}
			settings = with(settings, c.name, changedList(settings, definition, c))
		default:
			return nil, refuse(kafka.ErrInvalidRequest, "Unknown operations type %d", c.op)
		}
	}
	return settings, nil
}

// changedList adds those items to a list that it does not have, or takes some away, for each its
// first. A list that is not set is its default.
func changedList(settings Settings, definition *config.Definition, c change) string {
	current, isSet := valueIn(settings, c.name)
	if !isSet {
		current = definition.Default
	}
	items := slices.DeleteFunc(strings.Split(current, ","), func(s string) bool { return s == "" })
	for _, item := range config.ChangedItems(*c.value) {
		at := slices.Index(items, item)
		switch {
		case at < 0 && c.op == kmsg.IncrementalAlterConfigOpAppend:
			items = append(items, item)
		case at >= 0 && c.op == kmsg.IncrementalAlterConfigOpSubtract:
			items = slices.Delete(items, at, at+1)
		}
	}
	return strings.Join(items, ",")
}

// alterBroker changes what was set for this broker, or with no name for all.
func (a *alteration) alterBroker(name string, changes []change) *refusal {
	if why := a.refuseBroker(name, "Node id", "expected %d, but received %s"); why != nil {
		return why
	}
	place := &a.Broker.Dynamic
	if name == "" {
		place = &a.Broker.Defaults
	}
	settings, why := a.changed(*place, changes, config.Broker,
		func(operation, name string, known bool) *refusal {
			if !known {
				return refuse(kafka.ErrInvalidConfig, "Unknown config name: %s", name)
			}
			return refuse(kafka.ErrInvalidConfig, "Config value %s is not allowed for config key: %s",
				strings.ToLower(operation), name)
		})
	if why != nil {
		return why
	}
	for _, c := range changes {
		if why := a.refuseOfBroker(settings, c.name); why != nil {
			return why
		}
	}
	if why := refuseTogether(settings); why != nil {
		return why
	}
	if !a.validateOnly {
		*place = settings
	}
	return nil
}

// refuseOfBroker says why one of the settings of a broker cannot be as it would be. Those that
// nobody knows are kept for plug-ins.
func (a *alteration) refuseOfBroker(settings Settings, name string) *refusal {
	const code = kafka.ErrInvalidRequest
	definition, known := config.Broker(name)
	if !known {
		definition, known = config.Dynamic(name)
	}
	value, isSet := valueIn(settings, name)
	switch {
	case known && definition.Update == config.ReadOnly:
		return refuse(code, "Cannot update these configs dynamically: [%s]%s", name,
			a.whyFixed(definition))
	case !isSet:
		return nil
	case known:
		if _, err := definition.Canonical(value); err != nil {
			return refuse(code, "%v", err)
		}
	default:
		if err := config.WhyNotKept(name); err != nil {
			return refuse(code, "%v", err)
		}
	}
	switch {
	case len(value) > valueBytesMax:
		return tooLong(code, name)
	case len(settings) > brokerSettingsMax:
		return refuse(kafka.ErrPolicyViolation, "A broker cannot have more than %d dynamic settings",
			brokerSettingsMax)
	}
	return nil
}

// whyFixed says why a setting cannot change while the broker runs, where Apache Kafka's can.
func (k *Kafka) whyFixed(definition *config.Definition) string {
	if definition.FixedHere == "" || k.Broker.Apache {
		return ""
	}
	return ": " + definition.FixedHere
}

// refuseBroker refuses the name of any broker but the one that there is. No name is all of them.
func (k *Kafka) refuseBroker(name, what, unexpected string) *refusal {
	if name == "" || name == strconv.Itoa(int(k.Broker.ID)) {
		return nil
	}
	if _, err := strconv.ParseInt(name, 10, 32); err != nil {
		return refuse(kafka.ErrInvalidRequest, "%s must be an integer, but it is: %s", what, name)
	}
	return refuse(kafka.ErrInvalidRequest, "Unexpected broker id, "+unexpected, k.Broker.ID, name)
}
