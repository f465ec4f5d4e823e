package config

import (
	"strconv"

	"odradek/core/assert"
)

// Source is the origin of a value, numbered as in DescribeConfigs.
type Source int8

// The sources, highest precedence first.
const (
	FromTopic      Source = 1
	FromBroker     Source = 2
	FromAllBrokers Source = 3
	FromStart      Source = 4
	FromDefault    Source = 5
	// FromGroup is a group's own override, which has the highest precedence for group settings.
	FromGroup Source = 8
)

// Overrides is a set of explicitly configured settings.
type Overrides interface {
	// Get returns a setting's value, and whether it is set.
	Get(name string) (value string, ok bool)
}

// Nothing is the empty Overrides.
type Nothing struct{}

// Get implements Overrides.
func (Nothing) Get(string) (string, bool) { return "", false }

// Entry is one setting and its value.
type Entry struct {
	Name  string
	Value string
}

// Static is a node's startup configuration from flags, environment and file. Its values are
// canonical. The zero value is empty.
type Static struct {
	// entries is sorted by name, without duplicates.
	entries []Entry
	// quorum is set by WithQuorum: the node runs a controller quorum even though it is the only voter.
	quorum bool
	// noStore is set by WithoutRemoteStorage.
	noStore bool
	// defaultStore is set if WithRemoteURL has only replaced the default URL.
	defaultStore bool
	// machineHost returns the machine's name or address. It is nil unless set by WithMachineHost.
	machineHost func() string
	jaas        jaasSources
	// provided names the settings whose values came from a config provider.
	provided []string
}

// Get implements Overrides.
func (s *Static) Get(name string) (value string, ok bool) {
	// A linear scan beats binary search: there are few entries, and most names differ in length.
	for i := range s.entries {
		if s.entries[i].Name == name {
			return s.entries[i].Value, true
		}
	}
	return "", false
}

// Entries returns the settings sorted by name. The caller must not modify them.
func (s *Static) Entries() []Entry { return s.entries }

// Layers holds the sources of a node's settings, highest precedence first. None may be nil; use
// Nothing for an empty one.
type Layers struct {
	// Broker holds the dynamic per-broker settings.
	Broker Overrides
	// AllBrokers holds the dynamic cluster-wide defaults.
	AllBrokers Overrides
	// Static holds the startup configuration.
	Static Overrides
}

// StaticLayers returns the layers of a node without dynamic settings.
func StaticLayers(static *Static) Layers { return Layers{Nothing{}, Nothing{}, static} }

// Set is a setting's name, value and source.
type Set struct {
	Name   string
	Value  string
	Source Source
}

// Find returns all values of the given settings in order of precedence: by source, then by position
// in names. Defaults come last, for the names that have one. Source: Kafka, ConfigHelper.
func (l Layers) Find(names ...string) []Set {
	var sets []Set
	places := []struct {
		overrides Overrides
		source    Source
	}{{l.Broker, FromBroker}, {l.AllBrokers, FromAllBrokers}, {l.Static, FromStart}}
	for _, place := range places {
		for _, name := range names {
			definition, known := Broker(name)
			assert.That(known, "the broker setting is defined")
			if value, ok := canonicalIn(place.overrides, definition); ok {
				sets = append(sets, Set{name, value, place.source})
			}
		}
	}
	for _, name := range names {
		if definition, ok := Broker(name); ok && !definition.Unset {
			sets = append(sets, Set{name, definition.Default, FromDefault})
		}
	}
	return sets
}

// BrokerValue returns the effective value of a node setting. ok is false if it has none. The name
// must be one of Brokers.
func (l Layers) BrokerValue(name string) (value string, source Source, ok bool) {
	definition, known := Broker(name)
	assert.That(known, "the broker setting is defined")
	if value, ok = canonicalIn(l.Broker, definition); ok {
		return value, FromBroker, true
	}
	if value, ok = canonicalIn(l.AllBrokers, definition); ok {
		return value, FromAllBrokers, true
	}
	if value, ok = canonicalIn(l.Static, definition); ok {
		return value, FromStart, true
	}
	if definition.Unset {
		return "", FromDefault, false
	}
	return definition.Default, FromDefault, true
}

func (l Layers) brokerText(name string) string {
	value, _, _ := l.BrokerValue(name)
	return value
}

func (l Layers) brokerNumber(name string) int64 { return number(l.brokerText(name)) }

// TopicValue returns the effective value of a topic setting in canonical form. The name must be one
// of Topics.
func (l Layers) TopicValue(topic Overrides, name string) string {
	definition, known := Topic(name)
	assert.That(known, "the topic setting is defined")
	return l.OwnValue(topic, definition)
}

// OwnValue returns a topic or group setting in canonical form: the override, or else a synonym's
// value, or else the default. The definition must be one of Topics or Groups.
func (l Layers) OwnValue(own Overrides, definition *Definition) string {
	if value, ok := own.Get(definition.Name); ok {
		if canonical, err := definition.Canonical(value); err == nil {
			return canonical
		}
	}
	for _, synonym := range definition.Synonyms {
		if value, source, ok := l.BrokerValue(synonym.Name); ok && source != FromDefault {
			return synonym.convert(value)
		}
	}
	return definition.Default
}

// canonicalIn looks up a value and returns its canonical form. It ignores an invalid value, which a
// broker with different validation rules may have stored.
func canonicalIn(overrides Overrides, definition *Definition) (string, bool) {
	value, ok := overrides.Get(definition.Name)
	if _, canonical := overrides.(*Static); canonical || !ok {
		return value, ok
	}
	canonical, err := definition.Canonical(value)
	return canonical, err == nil
}

// convert converts a synonym's value to the setting's unit. A negative value means unlimited in
// every unit.
func (s Synonym) convert(value string) string {
	if s.Times == 1 {
		return value
	}
	number := number(value)
	if number < 0 {
		return "-1"
	}
	return strconv.FormatInt(number*s.Times, 10)
}

// number parses a canonical Int or Long.
func number(canonical string) int64 {
	value, err := strconv.ParseInt(canonical, 10, 64)
	assert.That(err == nil, "a canonical integer parses")
	return value
}
