package controller

import (
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/protocol/ancestry"
)

// AlterConfigs handles an AlterConfigs request, versions 0 to 2. The listed settings replace all of
// the resource's overrides. Otherwise it behaves like IncrementalAlterConfigs.
func AlterConfigs(v View, caller *kafka.Caller,
	request *kmsg.AlterConfigsRequest) ([]record.Record, *kmsg.AlterConfigsResponse) {
	response := request.ResponseKind().(*kmsg.AlterConfigsResponse)
	at := func(i int) (int8, string) {
		return int8(request.Resources[i].ResourceType), request.Resources[i].ResourceName
	}
	count := len(request.Resources)
	records, faults := alterEach(v, caller, count, at, func(a *alteration, i int) *fault {
		return a.replace(request.Resources[i].Configs)
	})
	for i, problem := range faults {
		result := kmsg.NewAlterConfigsResponseResource()
		result.ResourceType = request.Resources[i].ResourceType
		result.ResourceName = request.Resources[i].ResourceName
		result.ErrorCode, result.ErrorMessage = problem.fields()
		response.Resources = append(response.Resources, result)
	}
	if request.ValidateOnly {
		return nil, response
	}
	return records, response
}

// IncrementalAlterConfigs handles an IncrementalAlterConfigs request, versions 0 to 1, which sets
// or deletes keys, and appends to or subtracts from lists (KIP-339).
//
// Each topic, broker or group is altered atomically. A group need not exist. The errors are
// Kafka's:
//   - INVALID_CONFIG: an invalid topic or group setting.
//   - INVALID_REQUEST: an invalid broker setting, a malformed request, a logger (see
//     ValidateLoggers), or client metrics without telemetry.enable.
//   - UNKNOWN_TOPIC_OR_PARTITION: the topic does not exist.
//   - POLICY_VIOLATION: too many groups have overrides.
//
// Unknown broker settings are stored, as Kafka does for plug-ins. A name is rejected, however, if
// it is a Kafka setting that Odradek does not support, a topic or group setting, or a likely
// misspelling of a supported setting.
//
// With validate_only the response is the same, but there are no records.
func IncrementalAlterConfigs(v View, caller *kafka.Caller,
	request *kmsg.IncrementalAlterConfigsRequest) (
	[]record.Record, *kmsg.IncrementalAlterConfigsResponse) {
	response := request.ResponseKind().(*kmsg.IncrementalAlterConfigsResponse)
	at := func(i int) (int8, string) {
		return int8(request.Resources[i].ResourceType), request.Resources[i].ResourceName
	}
	count := len(request.Resources)
	records, faults := alterEach(v, caller, count, at, func(a *alteration, i int) *fault {
		if problem := v.checkOnlyTopic(&request.Resources[i]); problem != nil {
			return problem
		}
		return a.change(request.Resources[i].Configs)
	})
	for i, problem := range faults {
		result := kmsg.NewIncrementalAlterConfigsResponseResource()
		result.ResourceType = request.Resources[i].ResourceType
		result.ResourceName = request.Resources[i].ResourceName
		result.ErrorCode, result.ErrorMessage = problem.fields()
		response.Resources = append(response.Resources, result)
	}
	if request.ValidateOnly {
		return nil, response
	}
	return records, response
}

// alterEach alters each resource of a request atomically. It returns the records and one error per
// resource, which is nil on success.
func alterEach(v View, caller *kafka.Caller, count int, at func(i int) (int8, string),
	alter func(a *alteration, i int) *fault) (records []record.Record, faults []*fault) {
	var budget groupBudget
	faults = duplicateResources(count, at)
	for i := range faults {
		if faults[i] != nil {
			continue
		}
		kind, name := at(i)
		a := alteration{view: v, caller: caller, budget: &budget,
			resource: image.Resource{Type: record.ResourceType(kind), Name: name}}
		if faults[i] = alter(&a, i); faults[i] == nil {
			records = append(records, a.records...)
		}
	}
	if problem := checkRecords(records); problem != nil {
		records = nil
		for i := range faults {
			faults[i] = problem
		}
	}
	return v.withEndedTopics(records), faults
}

// duplicateResources returns the error of each resource that a request names
// more than once, nil for the others.
func duplicateResources(count int, at func(i int) (int8, string)) []*fault {
	names := newNames(count)
	key := func(i int) string {
		kind, name := at(i)
		return string(rune(kind)) + name
	}
	for i := range count {
		names.add(key(i))
	}
	faults := make([]*fault, count)
	for i := range faults {
		if names.isDuplicate(key(i)) {
			faults[i] = faultf(kafka.ErrInvalidRequest, "Each resource must appear at most once.")
		}
	}
	return faults
}

// alteration is the state of the change to one resource.
type alteration struct {
	view     View
	caller   *kafka.Caller
	resource image.Resource
	// budget is shared by all resources of a request.
	budget  *groupBudget
	records []record.Record
}

// replace replaces all of the resource's overrides.
func (a *alteration) replace(settings []kmsg.AlterConfigsRequestResourceConfig) *fault {
	if a.resource.Type == record.BrokerLoggerResource {
		return unknownResource(a.resource.Type) // only IncrementalAlterConfigs supports loggers
	}
	names, nulls := newNames(len(settings)), []string(nil)
	for _, setting := range settings {
		names.add(setting.Name)
		if setting.Value == nil {
			nulls = append(nulls, setting.Name)
		}
	}
	if problem := a.check(names, nulls); problem != nil {
		return problem
	}
	for _, setting := range settings {
		a.put(setting.Name, setting.Value)
	}
	for _, entry := range a.view.Image.Config(a.resource).Entries() {
		// A client that omits what the controller has set does not mean to delete it.
		if names.count[entry.Name] == 0 && entry.Name != config.RemoteStorageInUse &&
			entry.Name != config.RemoteStorageEndedTopics {
			a.put(entry.Name, nil)
		}
	}
	return a.checkResult()
}

// change applies incremental operations in order.
func (a *alteration) change(settings []kmsg.IncrementalAlterConfigsRequestResourceConfig) *fault {
	if problem := a.check(changedKeys(settings)); problem != nil {
		return problem
	}
	for _, setting := range settings {
		switch setting.Op {
		case kmsg.IncrementalAlterConfigOpSet:
			a.put(setting.Name, setting.Value)
		case kmsg.IncrementalAlterConfigOpDelete:
			a.put(setting.Name, nil)
		case kmsg.IncrementalAlterConfigOpAppend, kmsg.IncrementalAlterConfigOpSubtract:
			if problem := a.changeList(setting); problem != nil {
				return problem
			}
		default:
			return faultf(kafka.ErrInvalidRequest, "Unknown operations type %d", setting.Op)
		}
	}
	return a.checkResult()
}

// changedKeys returns the keys of the changes, and the keys that lack a required value.
func changedKeys(settings []kmsg.IncrementalAlterConfigsRequestResourceConfig) (*names, []string) {
	names, nulls := newNames(len(settings)), []string(nil)
	for _, setting := range settings {
		names.add(setting.Name)
		if setting.Value == nil && setting.Op != kmsg.IncrementalAlterConfigOpDelete {
			nulls = append(nulls, setting.Name)
		}
	}
	return names, nulls
}

func checkKeys(names *names, nulls []string) *fault {
	const code = kafka.ErrInvalidRequest
	if len(names.twice) > 0 {
		return faultf(code, "Error due to duplicate config keys")
	}
	if len(nulls) > 0 {
		return faultf(code, "Null value not supported for : %s", strings.Join(nulls, ", "))
	}
	return nil
}

// check validates the keys and the resource, but not the values.
func (a *alteration) check(names *names, nulls []string) *fault {
	if problem := checkKeys(names, nulls); problem != nil {
		return problem
	}
	switch a.resource.Type {
	case record.TopicResource, record.GroupResource:
		return nil
	case record.ClientMetricsResource:
		if a.view.Layers().Telemetry() {
			return nil
		}
	case record.BrokerResource:
		return a.view.checkBrokerName(a.resource.Name, "Node id", "expected %d, but received %s")
	}
	return unsupportedResource(a.resource.Type)
}

// unsupportedResource returns the error for a resource type that the controller cannot alter.
func unsupportedResource(kind record.ResourceType) *fault {
	const code = kafka.ErrInvalidRequest
	switch kind {
	case record.ClientMetricsResource:
		return faultf(code, "Client metrics subscriptions require telemetry.enable=true")
	case record.BrokerLoggerResource:
		return faultf(code, "To change log levels, send IncrementalAlterConfigs to the broker")
	}
	return unknownResource(kind)
}

func unknownResource(kind record.ResourceType) *fault {
	return faultf(kafka.ErrInvalidRequest, "Unknown resource type %d", kind)
}

// checkBrokerName validates the name of a broker resource. It accepts the empty name, which means
// all brokers, and this node's ID. A cluster's controller also accepts any registered broker's ID.
// what and unexpected are parts of Kafka's error messages.
func (v View) checkBrokerName(name, what, unexpected string) *fault {
	if name == "" {
		return nil
	}
	id, err := strconv.ParseInt(name, 10, 32)
	if err != nil {
		return faultf(kafka.ErrInvalidRequest, "%s must be an integer, but it is: %s", what, name)
	}
	// A cluster's controller handles requests for all brokers. v.Random identifies the controller: it
	// is set only in the controller's View.
	isController := v.Random != nil && v.Layers().Clustered() && name == strconv.FormatInt(id, 10)
	if isController && v.Image.Broker(kafka.BrokerID(id)) != nil {
		return nil
	}
	if isController && kafka.BrokerID(id) != v.NodeID {
		return faultf(kafka.ErrBrokerIDNotRegistered, "No node with id %d found.", id)
	}
	// Require the canonical form: "01" would be a separate resource.
	if kafka.BrokerID(id) != v.NodeID || name != strconv.FormatInt(id, 10) {
		return faultf(kafka.ErrInvalidRequest, "Unexpected broker id, "+unexpected, v.NodeID, name)
	}
	return nil
}

// put adds the record that sets a key, or removes it if value is nil. It omits a record that
// changes nothing, except for brokers: as in Kafka, rewriting an unchanged setting makes the broker
// reload the file that it names (KAFKA-14136).
func (a *alteration) put(name string, value *string) {
	current, isSet := a.view.Image.Config(a.resource).Get(name)
	same := value == nil && !isSet || value != nil && isSet && *value == current
	if ancestry.IsHidden(name) && a.resource.Type == record.BrokerResource {
		return // only a restore changes it
	}
	if same && a.resource.Type != record.BrokerResource {
		return
	}
	a.records = append(a.records, &record.ConfigRecord{ResourceType: a.resource.Type,
		ResourceName: a.resource.Name, Name: name, Value: value})
}

// changeList appends missing items to a list, or subtracts items from it. An unset list starts from
// its default.
func (a *alteration) changeList(setting kmsg.IncrementalAlterConfigsRequestResourceConfig) *fault {
	definition, known := a.definition(setting.Name)
	appends := setting.Op == kmsg.IncrementalAlterConfigOpAppend
	if !known || definition.Type != config.List {
		return a.notAList(setting.Name, appends, known)
	}
	current, isSet := a.view.Image.Config(a.resource).Get(setting.Name)
	if !isSet {
		current = definition.Default
	}
	items := slices.DeleteFunc(strings.Split(current, ","), func(s string) bool { return s == "" })
	changes := config.ChangedItems(*setting.Value)
	if appends {
		items = withAll(items, changes)
	} else {
		items = withoutAll(items, changes)
	}
	value := strings.Join(items, ",")
	a.put(setting.Name, &value)
	return nil
}

// withAll appends the elements of more that items lacks. It uses a map because both lists may be
// long.
func withAll(items, more []string) []string {
	has := make(map[string]bool, len(items)+len(more))
	for _, item := range items {
		has[item] = true
	}
	for _, item := range more {
		if !has[item] {
			has[item] = true
			items = append(items, item)
		}
	}
	return items
}

// withoutAll removes from items the first remaining occurrence of each element of removed.
func withoutAll(items, removed []string) []string {
	named := make(map[string]int, len(removed))
	for _, item := range removed {
		named[item]++
	}
	return slices.DeleteFunc(items, func(item string) bool {
		named[item]--
		return named[item] >= 0
	})
}

func (a *alteration) notAList(name string, appends, known bool) *fault {
	operation := "SUBTRACT"
	if appends {
		operation = "APPEND"
	}
	if a.resource.Type != record.BrokerResource {
		return faultf(kafka.ErrInvalidConfig, "Can't %s to key %s because its type is not LIST.",
			operation, name)
	}
	if !known {
		return faultf(kafka.ErrInvalidConfig, "Unknown config name: %s", name)
	}
	return faultf(kafka.ErrInvalidConfig, "Config value %s is not allowed for config key: %s",
		strings.ToLower(operation), name)
}

func (a *alteration) definition(name string) (*config.Definition, bool) {
	switch a.resource.Type {
	case record.TopicResource:
		return config.Topic(name)
	case record.GroupResource:
		return config.Group(name)
	case record.ClientMetricsResource:
		return config.Subscription(name)
	}
	return config.Broker(name)
}

// checkResult validates the resource's settings after the change.
func (a *alteration) checkResult() *fault {
	result := a.view.Image.Config(a.resource)
	for _, entry := range a.records {
		change := entry.(*record.ConfigRecord)
		_, isSet := result.Get(change.Name)
		if isSet || change.Value != nil && len(result.Entries()) < settingsMax {
			result = result.With(change.Name, change.Value)
		}
	}
	switch a.resource.Type {
	case record.BrokerResource:
		return a.checkBroker(result)
	case record.GroupResource:
		return a.checkGroupConfig(result)
	case record.ClientMetricsResource:
		return a.checkSubscription(result)
	}
	if a.resource.Name == "" {
		return faultf(kafka.ErrInvalidRequest, "Default topic resources are not allowed.")
	}
	if problem := CheckTopicName(a.resource.Name); problem != "" {
		return faultf(kafka.ErrInvalidTopicException, "%s", problem)
	}
	if problem := a.view.checkTopicConfig(a.resource.Name, result); problem != nil {
		return problem
	}
	if a.view.Image.Topic(a.resource.Name) == nil {
		return faultf(kafka.ErrUnknownTopicOrPartition, "The topic '%s' does not exist.",
			a.resource.Name)
	}
	return nil
}

// checkBroker validates per-broker or cluster-wide settings. Source: Kafka, DynamicBrokerConfig.
func (a *alteration) checkBroker(result *image.Config) *fault {
	const code = kafka.ErrInvalidRequest
	for _, entry := range a.records {
		change := entry.(*record.ConfigRecord)
		definition, known := config.Broker(change.Name)
		if !known {
			definition, known = config.Dynamic(change.Name)
		}
		switch {
		case !known && change.Value != nil:
			if err := config.WhyNotKept(change.Name); err != nil {
				return faultf(code, "%v", err)
			}
		case !known:
		case definition.Update == config.ReadOnly:
			return readOnlySetting(definition)
		}
		if change.Value == nil {
			continue
		}
		if err := a.view.Static.CheckDynamicValue(change.Name, *change.Value); err != nil {
			return faultf(code, "%v", err)
		}
		if err := config.CheckTLSChange(change.Name, a.resource.Name == ""); err != nil {
			return faultf(code, "%v", err)
		}
		if problem := a.checkHealing(change); problem != nil {
			return problem
		}
		if problem := a.checkCordon(change); problem != nil {
			return problem
		}
		if known {
			if err := definition.CheckDynamic(*change.Value); err != nil {
				return faultf(code, "%v", err)
			}
		}
		if len(*change.Value) > configValueBytesMax {
			return faultf(code, "The value of %s is longer than %d bytes", change.Name,
				configValueBytesMax)
		}
		if len(result.Entries()) >= settingsMax {
			return faultf(kafka.ErrPolicyViolation, "A broker cannot have more than %d dynamic settings",
				settingsMax-1)
		}
	}
	layers := a.view.Layers()
	if a.resource.Name == "" {
		layers.AllBrokers = result
	} else {
		layers.Broker = result
	}
	if err := config.CheckBroker(layers); err != nil {
		return faultf(code, "%v", err)
	}
	return a.view.checkTieredDefaults(a.resource, layers)
}

// readOnlySetting returns Kafka's error for a read-only setting. If the setting is read-only only
// in Odradek, the message also explains why.
func readOnlySetting(definition *config.Definition) *fault {
	const format = "Cannot update these configs dynamically: [%s]"
	if definition.FixedHere != "" {
		return faultf(kafka.ErrInvalidRequest, format+": %s", definition.Name, definition.FixedHere)
	}
	return faultf(kafka.ErrInvalidRequest, format, definition.Name)
}
