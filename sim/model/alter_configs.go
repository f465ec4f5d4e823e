package model

import (
	"slices"
	"strconv"
	"strings"

	"odradek/core/kafka"
	"odradek/core/metadata/config"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Config resource types.
const (
	ofTopic         = int8(kmsg.ConfigResourceTypeTopic)
	ofBroker        = int8(kmsg.ConfigResourceTypeBroker)
	ofLogger        = int8(kmsg.ConfigResourceTypeBrokerLogger)
	ofClientMetrics = 16
	ofGroup         = 32
)

// change is one operation on one setting. value may be nil only for a deletion.
type change struct {
	name  string
	op    kmsg.IncrementalAlterConfigOp
	value *string
}

// alterConfigs handles AlterConfigs, which deletes all settings that the request does not list.
func (k *Kafka) alterConfigs(q *kmsg.AlterConfigsRequest) kmsg.Response {
	response := kmsg.NewPtrAlterConfigsResponse()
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
		one.ErrorCode, one.ErrorMessage = a.alter(a.named[i], changes).fields()
		response.Resources = append(response.Resources, one)
	}
	return response
}

// incrementalAlterConfigs applies SET, DELETE, APPEND and SUBTRACT operations.
func (k *Kafka) incrementalAlterConfigs(q *kmsg.IncrementalAlterConfigsRequest) kmsg.Response {
	response := kmsg.NewPtrIncrementalAlterConfigsResponse()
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
		one.ErrorCode, one.ErrorMessage = a.alter(a.named[i], changes).fields()
		response.Resources = append(response.Resources, one)
	}
	return response
}

// resource identifies a config resource.
type resource struct {
	kind int8
	name string
}

// alteration is the state of one AlterConfigs or IncrementalAlterConfigs request.
type alteration struct {
	*Kafka
	named        []resource
	validateOnly bool
	// replaces is set if unlisted settings are deleted.
	replaces bool
}

// alter changes a resource's settings atomically. It checks, in order, that:
//   - the resource and each of its settings appear only once;
//   - only deletions have a null value;
//   - the resource type is known;
//   - the resulting settings are valid.
func (a *alteration) alter(r resource, changes []change) *apiError {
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
		return errorf(code, "Each resource must appear at most once.")
	case a.replaces && r.kind == ofLogger:
		return errorf(code, "Unknown resource type %d", r.kind)
	case len(repeated(names)) > 0:
		return errorf(code, "Error due to duplicate config keys")
	case len(nulls) > 0:
		return errorf(code, "Null value not supported for : %s", strings.Join(nulls, ", "))
	}
	switch r.kind {
	case ofTopic:
		return a.alterTopic(r.name, changes)
	case ofBroker:
		return a.alterBroker(r.name, changes)
	case ofGroup:
		return a.alterGroup(r.name, changes)
	case ofClientMetrics:
		return errorf(code, "Client metrics subscriptions require telemetry.enable=true")
	case ofLogger:
		return a.alterLogger(r.name, changes)
	}
	return errorf(code, "Unknown resource type %d", r.kind)
}

func (a *alteration) alterTopic(name string, changes []change) *apiError {
	t := a.topic(name)
	changed := &Topic{Name: name}
	if t != nil {
		changed.Settings = t.Settings
	}
	settings, err := a.applyChanges(changed.Settings, changes, config.Topic, rejectNonList)
	if err != nil {
		return err
	}
	changed.Settings = settings
	if name == "" {
		return errorf(kafka.ErrInvalidRequest, "Default topic resources are not allowed.")
	}
	if err := validateName(name); err != nil {
		return err
	}
	if err := a.validateSettings(changed); err != nil {
		return err
	}
	if t == nil {
		return errorf(kafka.ErrUnknownTopicOrPartition, "The topic '%s' does not exist.", name)
	}
	if !a.validateOnly {
		t.Settings = settings
	}
	return nil
}

// rejectNonList returns the error for APPEND or SUBTRACT on a non-list topic or group setting.
func rejectNonList(operation, name string, _ bool) *apiError {
	return errorf(kafka.ErrInvalidConfig, "Can't %s to key %s because its type is not LIST.",
		operation, name)
}

// applyChanges returns the settings after the changes. noList supplies the error for APPEND or
// SUBTRACT on a non-list setting.
func (a *alteration) applyChanges(settings Settings, changes []change,
	find func(string) (*config.Definition, bool),
	noList func(operation, name string, known bool) *apiError) (Settings, *apiError) {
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
			return nil, errorf(kafka.ErrInvalidRequest, "Unknown operations type %d", c.op)
		}
	}
	return settings, nil
}

// changedList returns the value of a list setting after the APPEND or SUBTRACT operation c. APPEND
// adds the items that the list lacks, and SUBTRACT removes the first occurrence of each item. An
// unset list starts from its default.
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

// alterBroker changes this broker's dynamic settings, or the cluster-wide defaults if name is
// empty.
func (a *alteration) alterBroker(name string, changes []change) *apiError {
	if err := a.validateBrokerName(name, "Node id", "expected %d, but received %s"); err != nil {
		return err
	}
	place := &a.Broker.Dynamic
	if name == "" {
		place = &a.Broker.Defaults
	}
	settings, err := a.applyChanges(*place, changes, config.Broker,
		func(operation, name string, known bool) *apiError {
			if !known {
				return errorf(kafka.ErrInvalidConfig, "Unknown config name: %s", name)
			}
			return errorf(kafka.ErrInvalidConfig, "Config value %s is not allowed for config key: %s",
				strings.ToLower(operation), name)
		})
	if err != nil {
		return err
	}
	for _, c := range changes {
		if err := a.validateBrokerSetting(settings, c.name); err != nil {
			return err
		}
	}
	if err := validateCombined(settings); err != nil {
		return err
	}
	if !a.validateOnly {
		*place = settings
	}
	return nil
}

// validateBrokerSetting checks the new value of one broker setting. Unknown settings are generally
// accepted, because a plug-in may define them.
func (a *alteration) validateBrokerSetting(settings Settings, name string) *apiError {
	const code = kafka.ErrInvalidRequest
	definition, known := config.Broker(name)
	if !known {
		definition, known = config.Dynamic(name)
	}
	value, isSet := valueIn(settings, name)
	switch {
	case known && definition.Update == config.ReadOnly:
		return errorf(code, "Cannot update these configs dynamically: [%s]%s", name,
			a.readOnlyReason(definition))
	case !isSet:
		return nil
	case known:
		if err := definition.CheckDynamic(value); err != nil {
			return errorf(code, "%v", err)
		}
	default:
		if err := config.WhyNotKept(name); err != nil {
			return errorf(code, "%v", err)
		}
	}
	switch {
	case len(value) > valueBytesMax:
		return tooLong(code, name)
	case len(settings) > brokerSettingsMax:
		return errorf(kafka.ErrPolicyViolation, "A broker cannot have more than %d dynamic settings",
			brokerSettingsMax)
	}
	return nil
}

// readOnlyReason returns a message suffix that explains why a setting is read-only in Odradek
// although it is dynamic in Apache Kafka.
func (k *Kafka) readOnlyReason(definition *config.Definition) string {
	if definition.FixedHere == "" || k.Broker.Apache {
		return ""
	}
	return ": " + definition.FixedHere
}

// validateBrokerName accepts only this broker's ID or the empty name, which means all brokers.
func (k *Kafka) validateBrokerName(name, what, unexpected string) *apiError {
	if name == "" || name == strconv.Itoa(int(k.Broker.ID)) {
		return nil
	}
	if _, err := strconv.ParseInt(name, 10, 32); err != nil {
		return errorf(kafka.ErrInvalidRequest, "%s must be an integer, but it is: %s", what, name)
	}
	return errorf(kafka.ErrInvalidRequest, "Unexpected broker id, "+unexpected, k.Broker.ID, name)
}
