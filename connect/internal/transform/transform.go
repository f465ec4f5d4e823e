package transform

import (
	"slices"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/exact"
)

const (
	kafkaPackage     = "org.apache.kafka.connect.transforms."
	debeziumPackage  = "io.debezium.transforms."
	confluentPackage = "io.confluent.connect.transforms."
)

// Func is a configured transform or predicate, for one task. A transform changes r and reports
// whether to keep it; a predicate reports whether r matches. In a source task, offset is
// connect.NoOffset.
type Func func(r *connect.Record, offset int64) (bool, error)

// Warning is an error of a Func that does not fail the record: the other result applies.
type Warning string

// Error implements error.
func (w Warning) Error() string { return string(w) }

// Class is a kind of transform or predicate.
type Class struct {
	Name     string
	Settings []connect.Setting
	New      func(connect.Config) (Func, error)
}

// Classes are the transforms.
var Classes = slices.Concat(
	keyAndValue(kafkaPackage+"Cast", castSettings, newCast),
	keyAndValue(kafkaPackage+"ExtractField", extractSettings, newExtractField),
	keyAndValue(kafkaPackage+"Flatten", flattenSettings, newFlatten),
	keyAndValue(kafkaPackage+"HeaderFrom", headerFromSettings, newHeaderFrom),
	keyAndValue(kafkaPackage+"HoistField", hoistSettings, newHoistField),
	keyAndValue(kafkaPackage+"InsertField", insertSettings, newInsertField),
	keyAndValue(kafkaPackage+"SetSchemaMetadata", metadataSettings, newSetSchemaMetadata),
	keyAndValue(confluentPackage+"Drop", dropSettings, newDrop),
	keyAndValue(confluentPackage+"ExtractTopic", extractTopicSettings, newExtractTopic),
	[]Class{
		hidingClass(kafkaPackage+"MaskField$Key", exact.Key, maskSettings, newMaskKey, maskHider),
		hidingClass(kafkaPackage+"MaskField$Value", exact.Value, maskSettings, newMaskValue, maskHider),
		hidingClass(kafkaPackage+"ReplaceField$Key", exact.Key,
			replaceSettings, newReplaceField, replaceHider),
		hidingClass(kafkaPackage+"ReplaceField$Value", exact.Value,
			replaceSettings, newReplaceField, replaceHider),
		timestampClass("$Key", exact.Key, true),
		timestampClass("$Value", exact.Value, true),
		{kafkaPackage + "DropHeaders", dropHeadersSettings, newDropHeaders},
		{kafkaPackage + "Filter", filterSettings, newFilter},
		{kafkaPackage + "InsertHeader", insertHeaderSettings, newInsertHeader},
		{kafkaPackage + "RegexRouter", regexRouterSettings, newRegexRouter},
		{kafkaPackage + "TimestampRouter", timestampRouterSettings, newTimestampRouter},
		{kafkaPackage + "ValueToKey", valueToKeySettings, newValueToKey},
		{debeziumPackage + "ExtractNewRecordState", unwrapSettings, newUnwrap},
		{debeziumPackage + "UnwrapFromEnvelope", unwrapSettings, newUnwrapFromEnvelope},
		{debeziumPackage + "ExtractChangedRecordState", changedSettings, newChangedState},
		{debeziumPackage + "outbox.EventRouter", outboxSettings, newOutbox},
		{debeziumPackage + "openlineage.OpenLineage", nil, newLineage},
		logicalRouterClass("ByLogicalTableRouter", "__dbz__physicalTableIdentifier"),
		logicalRouterClass("ToLogicalTopicRouter", "__dbz__sourceIdentifier"),
		{confluentPackage + "ExtractTopic$Header", extractTopicSettings, newTopicFromHeader},
		{confluentPackage + "TombstoneHandler", tombstoneSettings, newTombstoneHandler},
	},
)

var replaceNull = connect.Setting{Name: "replace.null.with.default", Type: connect.Boolean,
	Default: "false", Doc: "Read a null field as the default of its schema."}

// valueFunc transforms v, which is the key or the value of r.
type valueFunc func(v data.Value, r *connect.Record, offset int64) (data.Value, error)

// valueBuilder configures a valueFunc. The rule is nil if every field keeps its name and value.
type valueBuilder func(connect.Config) (valueFunc, noteRule, error)

// keyAndValue returns the classes name$Key and name$Value.
func keyAndValue(name string, settings []connect.Setting, build valueBuilder) []Class {
	return []Class{operandClass(name+"$Key", exact.Key, settings, build),
		operandClass(name+"$Value", exact.Value, settings, build)}
}

// operandClass returns a class that transforms the operand exact.Key or exact.Value.
func operandClass(name, operand string, settings []connect.Setting, build valueBuilder) Class {
	return Class{name, settings, func(c connect.Config) (Func, error) {
		f, rule, err := build(c)
		return func(r *connect.Record, offset int64) (_ bool, err error) {
			v := &r.Value
			if operand == exact.Key {
				v = &r.Key
			}
			if *v, err = f(*v, r, offset); rule != nil {
				followNotes(r, operand, rule)
			}
			return true, err
		}, err
	}}
}

// unlessNull applies f to every value but null.
func unlessNull(f func(data.Value) (data.Value, error)) valueFunc {
	return func(v data.Value, _ *connect.Record, _ int64) (data.Value, error) {
		if v.Data == nil {
			return v, nil
		}
		return f(v)
	}
}

// newLineage accepts a transform that only reports to another system, and changes no record.
func newLineage(connect.Config) (Func, error) {
	return func(*connect.Record, int64) (bool, error) {
		return true, Warning("OpenLineage has no effect: the worker does not report lineage")
	}, nil
}

func invalid(setting, message string) error {
	return &connect.SettingError{Name: setting, Message: message}
}
