package transform

import (
	"slices"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/exact"
)

const kafkaPackage = "org.apache.kafka.connect.transforms."

// Func is a configured transform or predicate, for one task. A transform changes r and reports
// whether to keep it; a predicate reports whether r matches. In a source task, offset is
// connect.NoOffset.
type Func func(r *connect.Record, offset int64) (bool, error)

// Class is a kind of transform or predicate.
type Class struct {
	Name     string
	Settings []connect.Setting
	New      func(connect.Config) (Func, error)
}

// Classes are the transforms.
var Classes = slices.Concat(
	keyAndValue("Cast", castSettings, newCast),
	keyAndValue("ExtractField", extractSettings, newExtractField),
	keyAndValue("Flatten", flattenSettings, newFlatten),
	keyAndValue("HeaderFrom", headerFromSettings, newHeaderFrom),
	keyAndValue("HoistField", hoistSettings, newHoistField),
	keyAndValue("InsertField", insertSettings, newInsertField),
	keyAndValue("MaskField", maskSettings, newMaskField),
	keyAndValue("ReplaceField", replaceSettings, newReplaceField),
	keyAndValue("SetSchemaMetadata", metadataSettings, newSetSchemaMetadata),
	keyAndValue("TimestampConverter", timestampSettings, newTimestampConverter),
	[]Class{
		{kafkaPackage + "DropHeaders", dropHeadersSettings, newDropHeaders},
		{kafkaPackage + "Filter", nil, newFilter},
		{kafkaPackage + "InsertHeader", insertHeaderSettings, newInsertHeader},
		{kafkaPackage + "RegexRouter", regexRouterSettings, newRegexRouter},
		{kafkaPackage + "TimestampRouter", timestampRouterSettings, newTimestampRouter},
		{kafkaPackage + "ValueToKey", valueToKeySettings, newValueToKey},
		{"io.debezium.transforms.ExtractNewRecordState", unwrapSettings, newUnwrap},
	},
)

var replaceNull = connect.Setting{Name: "replace.null.with.default", Type: connect.Boolean,
	Default: "true", Doc: "Read a null field as the default of its schema."}

// valueFunc transforms v, which is the key or the value of r.
type valueFunc func(v data.Value, r *connect.Record, offset int64) (data.Value, error)

// keyAndValue returns the classes name$Key and name$Value.
func keyAndValue(name string, settings []connect.Setting,
	build func(connect.Config) (valueFunc, noteRule, error)) []Class {
	class := func(suffix, root string, operand func(*connect.Record) *data.Value) Class {
		return Class{kafkaPackage + name + suffix, settings, func(c connect.Config) (Func, error) {
			f, rule, err := build(c)
			return func(r *connect.Record, offset int64) (_ bool, err error) {
				v := operand(r)
				*v, err = f(*v, r, offset)
				followNotes(r, root, rule)
				return true, err
			}, err
		}}
	}
	return []Class{
		class("$Key", exact.Key, func(r *connect.Record) *data.Value { return &r.Key }),
		class("$Value", exact.Value, func(r *connect.Record) *data.Value { return &r.Value }),
	}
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

func newFilter(connect.Config) (Func, error) {
	return func(*connect.Record, int64) (bool, error) { return false, nil }, nil
}

func invalid(setting, message string) error {
	return &connect.SettingError{Name: setting, Message: message}
}
