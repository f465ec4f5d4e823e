package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// ErrUnknownSetting is wrapped by the error for a name that means nothing.
var ErrUnknownSetting = errors.New("unknown setting")

// ErrNotServed is wrapped by the error for a setting of Kafka's that would have
// to change what the node does and cannot.
var ErrNotServed = errors.New("unsupported setting")

// unserved is a setting of Kafka's that a node here does not have. It may end
// in a dot, for all that begin so.
type unserved struct {
	name string
	// refused: to go on without it would not be what the person asked for.
	// Otherwise it is taken with a warning.
	refused bool
	// guessed: Kafka has no other settings with this prefix, so in a shared environment the name is
	// likely another program's.
	guessed bool
	// harmless lists values that are never refused: they ask for what is so anyway.
	// The empty one asks for nothing.
	harmless string
	// reason ends the sentence "name ...".
	reason string
}

// findUnserved returns the row for a name; ok is false when Kafka has no such
// setting either, as far as this table knows. A name that a row only covers by
// its beginning is rather a slip of the finger if a served one is close.
func findUnserved(name string) (row unserved, ok bool) {
	for _, row := range unservedSettings {
		if row.name == name {
			return row, true
		}
	}
	if rest, own := strings.CutPrefix(name, listenerPrefix); own {
		for _, row := range unservedSettings {
			if strings.HasSuffix(rest, "."+row.name) {
				return row, true
			}
		}
		for _, row := range unservedSettings {
			if strings.HasPrefix(row.name, "sasl.") && strings.HasSuffix(row.name, ".") &&
				!row.refused && strings.Contains(rest, "."+row.name) {
				return row, true
			}
		}
	}
	if _, ofTopic := Topic(name); ofTopic {
		return unserved{}, false
	}
	// Unknown share and streams settings only cause a warning: existing files may contain them.
	if _, ofGroup := Group(name); ofGroup {
		return unserved{reason: "is a group setting: use `odradek configs alter group`"},
			strings.HasPrefix(name, "share.")
	}
	if !strings.Contains(name, "share.") && !strings.Contains(name, "streams.") && isSlip(name) {
		return unserved{}, false
	}
	for _, row := range unservedSettings {
		if strings.HasSuffix(row.name, ".") && strings.HasPrefix(name, row.name) {
			return row, true
		}
	}
	return unserved{}, false
}

// slipEditsMax is how far from a served name a slip of the finger leads.
const slipEditsMax = 2

func servedNames() []string {
	names := make([]string, len(brokerDefinitions))
	for i := range brokerDefinitions {
		names[i] = brokerDefinitions[i].Name
	}
	return names
}

// takeUnserved answers for a name that is none of Brokers.
func takeUnserved(g given) (warning string, err error) {
	name, value := g.name, strings.TrimSpace(g.value)
	row, ok := findUnserved(name)
	if reason := whyForeign(name); reason != "" && !g.optional {
		row, ok = unserved{reason: reason}, true
	}
	switch {
	case IsAlias(name):
		return "", nil
	case !ok, g.optional && row.guessed:
		return "", unknownSetting(name)
	case !row.refused:
		return name + " has no effect: it " + row.reason, nil
	case value == "", slices.Contains(splitList(row.harmless), value):
		return "", nil
	}
	return "", fmt.Errorf("%w: %s %s", ErrNotServed, name, row.reason)
}

// WhyNotServed is the error for a name that is none of Brokers: that it is not
// served and why, or what could have been meant.
func WhyNotServed(name string) error {
	if row, ok := findUnserved(name); ok {
		return fmt.Errorf("%w: %s %s", ErrNotServed, name, row.reason)
	}
	return unknownSetting(name)
}

// unknownSetting says what could have been meant.
func unknownSetting(name string) error {
	if topic, ok := Topic(name); ok {
		if len(topic.Synonyms) > 0 {
			return fmt.Errorf("%w %q: it is a topic setting; use %q to set the default for all topics",
				ErrUnknownSetting, name, topic.Synonyms[0].Name)
		}
		return fmt.Errorf("%w %q: it is a topic setting and has no broker-level default",
			ErrUnknownSetting, name)
	}
	if group, ok := Group(name); ok {
		if len(group.Synonyms) == 0 {
			return fmt.Errorf("%w %q: it is a group setting and has no broker-level default",
				ErrUnknownSetting, name)
		}
		return fmt.Errorf("%w %q: it is a group setting; use %q to set the default for all groups",
			ErrUnknownSetting, name, group.Synonyms[0].Name)
	}
	if near, ok := Nearest(name, servedNames()); ok {
		return fmt.Errorf("%w %q: did you mean %q?", ErrUnknownSetting, name, near)
	}
	return fmt.Errorf("%w %q", ErrUnknownSetting, name)
}
