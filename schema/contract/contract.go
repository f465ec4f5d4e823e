package contract

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"odradek/schema"
)

// versionProperty is the property in which a registry repeats the version's number.
const versionProperty = "confluent:version"

// The members of a rule set that list rules.
const (
	migrationRules = "migrationRules"
	domainRules    = "domainRules"
	encodingRules  = "encodingRules"
)

var phases = []string{migrationRules, domainRules, encodingRules}

type object = map[string]any

// Terms is the comparable form of a definition's metadata and rules. It is zero if there are none.
type Terms struct {
	metadata string // without versionProperty
	version  string
	rules    string
}

// Of returns the terms of a definition.
func Of(d schema.Definition) Terms {
	metadata := parse(d.Metadata)
	properties := objectIn(metadata, "properties")
	version := text(properties[versionProperty])
	delete(properties, versionProperty)
	dropEmpty(metadata)
	return Terms{string(encode(metadata)), version, string(encode(parse(d.RuleSet)))}
}

// Selects reports whether a request with these terms means a stored version with a number. Either
// can lack the version property.
func (t Terms) Selects(stored Terms, number int) bool {
	switch {
	case t.version == "" && stored.version != "":
		return t.withVersion(stored.version) == stored
	case t.version != "" && stored.version == "":
		return t == stored.withVersion(strconv.Itoa(number))
	}
	return t == stored
}

func (t Terms) withVersion(version string) Terms {
	t.version = version
	if t.metadata == "" {
		t.metadata = "{}"
	}
	return t
}

// SameRules reports whether two terms have equal rule sets.
func (t Terms) SameRules(other Terms) bool { return t.rules == other.rules }

// Numbered reports whether the metadata has the version property.
func (t Terms) Numbered() bool { return t.version != "" }

// Unnumbered returns the terms without the version property.
func (t Terms) Unnumbered() Terms {
	t.version = ""
	return t
}

// WithVersion returns metadata whose version property is number.
func WithVersion(metadata json.RawMessage, number int) json.RawMessage {
	property := object{"properties": object{versionProperty: strconv.Itoa(number)}}
	return Merge(metadata, encode(property))
}

// Property returns a property of metadata, or "".
func Property(metadata json.RawMessage, name string) string {
	return text(objectIn(parse(metadata), "properties")[name])
}

// Merge combines two values of metadata, or two rule sets. A property, a path's tags or a rule in
// upper replaces that of the same name in lower. The remaining rules of lower come first.
func Merge(lower, upper json.RawMessage) json.RawMessage {
	merged := parse(lower)
	if merged == nil {
		return upper
	}
	if upper == nil {
		return lower
	}
	for name, value := range parse(upper) {
		switch value := value.(type) {
		case object:
			members := object{}
			maps.Copy(members, objectIn(merged, name))
			maps.Copy(members, value)
			merged[name] = members
		case []any:
			merged[name] = mergeLists(listIn(merged, name), value)
		default:
			merged[name] = value
		}
	}
	sortSet(merged, "sensitive")
	return encode(merged)
}

func mergeLists(lower, upper []any) []any {
	nameOf := func(item any) string {
		if rule, ok := item.(object); ok {
			return text(rule["name"])
		}
		return text(item)
	}
	replaced := map[string]bool{}
	for _, item := range upper {
		replaced[nameOf(item)] = true
	}
	kept := slices.DeleteFunc(lower, func(item any) bool { return replaced[nameOf(item)] })
	return append(kept, upper...)
}

// parse returns metadata or a rule set in one of its many spellings, or nil if it is not an object.
// Clients differ in whether they send empty members and defaults, and in the order of sets.
func parse(raw json.RawMessage) (o object) {
	if len(raw) == 0 {
		return nil
	}
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber()
	if decoder.Decode(&o) != nil {
		return nil
	}
	dropEmpty(o)
	sortSet(o, "sensitive")
	quoteScalars(objectIn(o, "properties"))
	tags := objectIn(o, "tags")
	for path := range tags {
		sortSet(tags, path)
	}
	for _, rule := range rulesIn(o, phases...) {
		dropEmpty(rule)
		sortSet(rule, "tags")
		quoteScalars(objectIn(rule, "params"))
		for name, value := range ruleDefaults {
			if rule[name] == nil {
				rule[name] = value
			}
		}
	}
	return o
}

var ruleDefaults = object{"kind": "TRANSFORM", "mode": "WRITEREAD", "disabled": false}

func dropEmpty(o object) {
	maps.DeleteFunc(o, func(_ string, value any) bool {
		switch value := value.(type) {
		case object:
			return len(value) == 0
		case []any:
			return len(value) == 0
		}
		return value == nil || value == ""
	})
}

func sortSet(o object, name string) {
	items := object{}
	for _, item := range listIn(o, name) {
		items[text(item)] = item
	}
	var set []any
	for _, key := range slices.Sorted(maps.Keys(items)) {
		set = append(set, items[key])
	}
	if set != nil {
		o[name] = set
	}
}

func quoteScalars(o object) {
	for name, value := range o {
		switch value.(type) {
		case json.Number, bool:
			o[name] = text(value)
		}
	}
}

func objectIn(o object, name string) object {
	member, _ := o[name].(object)
	return member
}

func listIn(o object, name string) []any {
	member, _ := o[name].([]any)
	return member
}

func rulesIn(ruleSet object, phases ...string) (rules []object) {
	for _, phase := range phases {
		for _, item := range listIn(ruleSet, phase) {
			if rule, ok := item.(object); ok {
				rules = append(rules, rule)
			}
		}
	}
	return rules
}

func text(value any) string {
	if value == nil {
		return ""
	}
	return fmt.Sprint(value)
}

func encode(o object) json.RawMessage {
	if o == nil {
		return nil
	}
	data, _ := json.Marshal(o) // decoded JSON can be encoded
	return data
}
