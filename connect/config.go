package connect

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"odradek/client/connectapi"
	"odradek/core/base/readable"
)

// typoDistanceMax is the largest edit distance at which a setting is suggested for an unknown key.
const typoDistanceMax = 2

// Config is an immutable set of validated settings. A getter returns the configured value, else the
// default, else zero. It panics if the setting has not been declared.
type Config struct {
	settings []Setting
	values   map[string]string
}

// NewConfig validates values against settings. The error joins a *SettingError for each key that is
// invalid, missing or undeclared; the Config then has the remaining values.
func NewConfig(settings []Setting, values map[string]string) (Config, error) {
	c := Config{settings: settings, values: make(map[string]string, len(values))}
	var problems []error
	given := func(name string) bool { return strings.TrimSpace(values[name]) != "" }
	givenAs := map[string]string{} // the name or alias that each value came from
	for _, s := range settings {
		if s.Required && !s.Prefix && !given(s.Name) && !slices.ContainsFunc(s.Aliases, given) {
			problems = append(problems, &SettingError{s.Name, "a value is required"})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		s, declared := c.find(name)
		if !declared {
			problems = append(problems, &SettingError{name, "unsupported setting; " + c.hint(name)})
			continue
		}
		if s.Required && !given(name) {
			continue
		}
		key := s.Name
		if s.Prefix {
			key = name
		}
		if value, err := s.normalize(values[name]); err != nil {
			problems = append(problems, &SettingError{name, err.Error()})
		} else if c.Has(key) && c.values[key] != value {
			problems = append(problems, &SettingError{name,
				"is the same setting as " + givenAs[key] + "; give both the same value"})
		} else {
			c.values[key], givenAs[key] = value, name
		}
	}
	return c, errors.Join(problems...)
}

// find returns the setting called name, or else the longest Prefix setting that matches name.
func (c Config) find(name string) (best Setting, found bool) {
	for _, s := range c.settings {
		if s.Name == name || slices.Contains(s.Aliases, name) {
			return s, true
		}
		if s.Prefix && strings.HasPrefix(name, s.Name) && len(s.Name) >= len(best.Name) {
			best, found = s, true
		}
	}
	return best, found
}

func (c Config) hint(unknown string) string {
	for _, s := range c.settings {
		if !s.Ignored && len(unknown) <= len(s.Name)+typoDistanceMax &&
			readable.EditDistance(unknown, s.Name) <= typoDistanceMax {
			return "did you mean " + s.Name + "?"
		}
	}
	for _, s := range c.settings {
		if strings.HasPrefix(s.Name, "transforms.") && strings.HasSuffix(s.Name, "."+unknown) {
			return "did you mean " + s.Name + "?"
		}
	}
	return "look for its equivalent in the list of settings"
}

// Has reports whether the setting was given explicitly.
func (c Config) Has(name string) bool {
	_, has := c.values[name]
	return has
}

// Ignored returns the sorted keys of the explicit settings that have no effect.
func (c Config) Ignored() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.values)), func(name string) bool {
		s, _ := c.find(name)
		return !s.Ignored
	})
}

// String returns a setting of any type as text.
func (c Config) String(name string) string {
	if value, has := c.values[name]; has {
		return value
	}
	s, declared := c.find(name)
	if !declared {
		panic("connect: setting " + name + " is not declared")
	}
	return s.Default
}

// Bool returns the value of a setting of type Boolean.
func (c Config) Bool(name string) bool { return c.String(name) == "true" }

// Int returns the value of a setting of type Short or Int.
func (c Config) Int(name string) int { return int(c.Int64(name)) }

// Int64 returns the value of a setting of type Long.
func (c Config) Int64(name string) int64 {
	n, _ := strconv.ParseInt(c.String(name), 10, 64) // the value is valid, or empty and read as 0
	return n
}

// Float64 returns the value of a setting of type Double.
func (c Config) Float64(name string) float64 {
	f, _ := strconv.ParseFloat(c.String(name), 64) // the value is valid, or empty and read as 0
	return f
}

// Duration interprets a setting as milliseconds. The result is limited to 100 years.
func (c Config) Duration(name string) time.Duration {
	const limit = 100 * 365 * 24 * 3600 * 1000
	return time.Duration(max(min(c.Int64(name), limit), -limit)) * time.Millisecond
}

// List returns the non-empty elements of a List.
func (c Config) List(name string) []string { return splitList(c.String(name)) }

// Prefixed returns the explicit settings that start with prefix. The returned keys omit the prefix.
func (c Config) Prefixed(prefix string) map[string]string {
	values := map[string]string{}
	for name, value := range c.values {
		if rest, ok := strings.CutPrefix(name, prefix); ok {
			values[rest] = value
		}
	}
	return values
}

// Format prints only the keys, without salts, so that logging a Config reveals no secret.
func (c Config) Format(f fmt.State, _ rune) {
	fmt.Fprint(f, slices.Sorted(maps.Values(connectapi.MaskNames(c.values))))
}
