package model

import (
	"slices"
	"strconv"
	"strings"

	"odradek/core/metadata/config"
	"odradek/core/order"
)

// Setting is a config name and its value as written.
type Setting struct{ Name, Value string }

// Settings is an immutable list of settings. with and without return modified copies.
type Settings []Setting

// constant implements sharable.
func (Settings) constant() {}

// Value returns the effective value of a topic setting in canonical form. In order of precedence,
// that is:
//   - the topic's override;
//   - the first broker synonym that is set (log.retention.ms, then .minutes, then .hours);
//   - the default.
func (k *Kafka) Value(t *Topic, name string) string {
	definition, known := config.Topic(name)
	if !known {
		panic("there is no setting " + name)
	}
	if own, ok := valueIn(t.Settings, name); ok {
		return canonical(definition, own)
	}
	for _, synonym := range definition.Synonyms {
		if set := k.Broker.explicitValues(synonym.Name); len(set) > 0 {
			return inUnitOf(synonym, set[0].Value)
		}
	}
	return definition.Default
}

// source returns the source of a topic setting's effective value.
func (k *Kafka) source(t *Topic, definition *config.Definition) config.Source {
	if _, ok := valueIn(t.Settings, definition.Name); ok {
		return config.FromTopic
	}
	for _, synonym := range definition.Synonyms {
		if set := k.Broker.explicitValues(synonym.Name); len(set) > 0 {
			return set[0].source
		}
	}
	return config.FromDefault
}

// Number is like Value for an integer setting.
func (k *Kafka) Number(t *Topic, name string) int64 {
	number, err := strconv.ParseInt(k.Value(t, name), 10, 64)
	if err != nil {
		panic(err)
	}
	return number
}

// inUnitOf converts a broker synonym's value to the topic setting's unit, such as hours to
// milliseconds. -1 means unlimited in every unit.
func inUnitOf(synonym config.Synonym, value string) string {
	if synonym.Times == 1 {
		return value
	}
	number, err := strconv.ParseInt(value, 10, 64)
	if err != nil {
		panic(err)
	}
	if number < 0 {
		return "-1"
	}
	return strconv.FormatInt(number*synonym.Times, 10)
}

// sourcedValue is a broker setting's value and its source.
type sourcedValue struct {
	Setting
	source config.Source
}

// explicitValues returns the explicit values of a broker setting in order of precedence:
// per-broker, cluster-wide and static. If there are none, the default applies.
func (b *Broker) explicitValues(name string) []sourcedValue {
	definition, known := config.Broker(name)
	if !known {
		return nil
	}
	var all []sourcedValue
	for _, place := range []struct {
		settings Settings
		source   config.Source
	}{{b.Dynamic, config.FromBroker}, {b.Defaults, config.FromAllBrokers},
		{b.Static, config.FromStart}} {
		if value, ok := valueIn(place.settings, name); ok {
			all = append(all, sourcedValue{Setting{name, canonical(definition, value)}, place.source})
		}
	}
	return all
}

// valueIn looks up a setting's value.
func valueIn(settings Settings, name string) (value string, ok bool) {
	at := slices.IndexFunc(settings, func(s Setting) bool { return s.Name == name })
	if at < 0 {
		return "", false
	}
	return settings[at].Value, true
}

// with returns a sorted copy of settings with name set to value.
func with(settings Settings, name, value string) Settings {
	// The append cannot modify settings, because the function without returns a copy.
	changed := append(without(settings, name), Setting{name, value})
	order.Sort(changed, func(a, b Setting) int { return strings.Compare(a.Name, b.Name) })
	return changed
}

// without returns a copy of settings with name removed.
func without(settings Settings, name string) Settings {
	return slices.DeleteFunc(slices.Clone(settings), func(s Setting) bool { return s.Name == name })
}

// canonical returns the canonical form of an already validated value.
func canonical(definition *config.Definition, value string) string {
	written, err := definition.Canonical(value)
	if err != nil {
		panic(err)
	}
	return written
}
