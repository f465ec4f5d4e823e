package scenario

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/core/base/readable"
	"odradek/core/base/units"
)

// Type is the set of values that a field accepts.
type Type struct {
	// Name is the placeholder in a usage line.
	Name string
	// Parse validates a value, and returns its canonical text.
	Parse func(text string, scope *Scope) (string, error)
}

// The types without parameters.
var (
	// Text is any word or quoted string.
	Text = Type{"TEXT", func(text string, _ *Scope) (string, error) { return text, nil }}
	// Identifier is a new name, such as that of a topic, a client or a group.
	Identifier = Type{"NAME", parseIdentifier}
	Boolean    = OneOf("true", "false")
	TopicName  = Declared("topic", func(c *Scope) []string { return sortedKeys(c.Topics) })
	// PartitionName is TOPIC-NUMBER, or the name of a topic with one partition.
	PartitionName = Type{"PARTITION", parsePartition}
	// BrokerName accepts a name or an ID, and returns the name.
	BrokerName = orNodeID(Declared("broker", (*Scope).Brokers))
)

// Integer is a whole number in [low, high].
func Integer(low, high int) Type {
	return Type{"N", func(text string, _ *Scope) (string, error) {
		n, err := strconv.Atoi(text)
		if err != nil || n < low || n > high {
			return "", fmt.Errorf("expected a whole number from %d to %d, not %.40q", low, high, text)
		}
		return strconv.Itoa(n), nil
	}}
}

// Duration is a time with a unit, in [low, high].
func Duration(low, high time.Duration) Type {
	return Type{"DURATION", func(text string, _ *Scope) (string, error) {
		d, err := time.ParseDuration(text)
		if err != nil {
			return "", fmt.Errorf("expected a duration with a unit, such as 20ms, 1.5s or 2m, not %.40q",
				text)
		}
		if d < low || d > high {
			return "", fmt.Errorf("expected a duration from %v to %s, not %.40s",
				low, units.Duration(high), text)
		}
		return d.String(), nil
	}}
}

// OneOf is a choice of words, in any case.
func OneOf(choices ...string) Type {
	return Type{strings.Join(choices, "|"), func(text string, _ *Scope) (string, error) {
		for _, choice := range choices {
			if strings.EqualFold(text, choice) {
				return choice, nil
			}
		}
		return "", Unknown("value", text, choices)
	}}
}

// Declared is one of the names that earlier lines have introduced.
func Declared(noun string, names func(*Scope) []string) Type {
	return Type{strings.ToUpper(noun), func(text string, scope *Scope) (string, error) {
		if known := names(scope); !slices.Contains(known, text) {
			return "", Unknown(noun, text, known)
		}
		return text, nil
	}}
}

// ClientName is a client that the given statement has declared, or any client for "client".
func ClientName(kind string) Type {
	return Declared(kind, func(scope *Scope) []string {
		return slices.DeleteFunc(sortedKeys(scope.Clients), func(name string) bool {
			return kind != "client" && scope.Clients[name].Name != kind
		})
	})
}

// orNodeID extends a type by the IDs of the nodes that it accepts.
func orNodeID(t Type) Type {
	return Type{t.Name, func(text string, scope *Scope) (string, error) {
		if id, err := strconv.Atoi(text); err == nil && id >= 1 && id <= len(scope.Nodes) {
			text = scope.Nodes[id-1].Name
		}
		return t.Parse(text, scope)
	}}
}

var identifier = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,39}$`)

func parseIdentifier(text string, _ *Scope) (string, error) {
	if !identifier.MatchString(text) {
		return "", fmt.Errorf("invalid name %.50q; use up to 40 ASCII letters, digits, dots, "+
			"hyphens and underscores, and start with a letter or a digit", text)
	}
	return text, nil
}

func parsePartition(text string, scope *Scope) (string, error) {
	known := scope.partitionNames()
	switch count := scope.Topics[text]; {
	case slices.Contains(known, text):
		return text, nil
	case count == 1:
		return text + "-0", nil
	case count > 1:
		return "", fmt.Errorf("topic %s has %d partitions; name one, such as %[1]s-0", text, count)
	}
	return "", Unknown("partition", text, known)
}

// Unknown returns the error for a name that is not among the known ones. It suggests the closest,
// or lists them.
func Unknown(noun, name string, known []string) error {
	const listedMax = 60
	problem := fmt.Sprintf("unknown %s %.60q", noun, name)
	if match := closest(name, known); match != "" {
		return fmt.Errorf("%s; did you mean %s?", problem, match)
	}
	switch {
	case len(known) == 0:
		return fmt.Errorf("%s; no earlier line declares one", problem)
	case len(known) > listedMax:
		return errors.New(problem)
	}
	return fmt.Errorf("%s; expected one of: %s", problem, strings.Join(known, ", "))
}

// closest returns the one or two known names that are likely corrections, or "".
func closest(name string, known []string) string {
	best := min(len(name)/3, 3)
	var matches []string
	for _, candidate := range known {
		distance := readable.EditDistance(strings.ToLower(name), strings.ToLower(candidate))
		if distance < best {
			best = distance
			matches = nil
		}
		if distance == best {
			matches = append(matches, candidate)
		}
	}
	if len(matches) > 2 {
		return ""
	}
	return strings.Join(matches, " or ")
}
