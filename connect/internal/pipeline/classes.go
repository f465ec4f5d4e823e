package pipeline

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/connect"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/convert/confluent"
	"odradek/connect/internal/transform"
	"odradek/core/base/readable"
)

// maxTypos is the largest edit distance at which a class is suggested for an unknown name.
const maxTypos = 3

var converters = slices.Concat(convert.Classes, confluent.Classes)

// Builtin describes a converter, a transform or a predicate.
type Builtin struct {
	Class    string
	Kind     string // converter, header_converter, transformation or predicate
	Doc      string
	Settings []connect.Setting
}

// Builtins lists the classes that every worker has.
func Builtins() []Builtin {
	var all []Builtin
	for _, c := range converters {
		all = append(all, Builtin{c.Name, "converter", c.Doc, c.Settings})
	}
	all = append(all, Builtin{convert.HeaderClass, "header_converter", "", nil})
	for _, c := range transform.Classes {
		all = append(all, Builtin{c.Name, "transformation", c.Doc(), c.Settings})
	}
	for _, c := range transform.Predicates {
		all = append(all, Builtin{c.Name, "predicate", c.Doc(), c.Settings})
	}
	return all
}

// Find returns the plugin that a value of connector.class selects.
func Find(plugins []connect.Plugin, class string) (connect.Plugin, error) {
	plugin, err := lookup(plugins, class, "Connector", func(p connect.Plugin) []string {
		return append([]string{p.Name}, p.Aliases...)
	})
	if err != nil {
		return plugin, &connect.SettingError{Name: "connector.class", Message: err.Error()}
	}
	return plugin, nil
}

// lookup finds a class by a full name, or else by a simple name with or without the suffix.
func lookup[T any](classes []T, wanted, suffix string, names func(T) []string) (T, error) {
	wanted = strings.TrimSpace(wanted)
	short := func(name string) string { return strings.ToLower(strings.TrimSuffix(name, suffix)) }
	var matches []T
	var all []string
	closest, distance, typed := "", maxTypos+1, short(simpleName(wanted))
	for _, class := range classes {
		all = append(all, simpleName(names(class)[0]))
		for _, name := range names(class) {
			simple := short(simpleName(name))
			switch {
			case name == wanted:
				return class, nil
			case simple == short(wanted):
				matches = append(matches, class)
			case simple == typed+"$value":
				closest, distance = simpleName(name), 0
			case typed != "" && len(typed) <= len(simple)+maxTypos:
				if d := readable.EditDistance(typed, simple); d < distance && d < len(simple)/2 {
					closest, distance = simpleName(name), d
				}
			}
		}
	}
	var none T
	switch {
	case len(matches) > 0:
		return matches[0], nil
	case closest != "":
		return none, fmt.Errorf("unsupported class; did you mean %s?", closest)
	case wanted == "":
		return none, errors.New("a class is required; use one of: " + strings.Join(all, ", "))
	}
	return none, errors.New("unsupported class; use one of: " + strings.Join(all, ", "))
}

func simpleName(class string) string { return class[strings.LastIndexByte(class, '.')+1:] }
