package connect

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Type is the type of a setting.
type Type int

// The types of Kafka's configuration.
const (
	String Type = iota
	Boolean
	Short
	Int
	Long
	Double
	List // separated by commas
	Class
	Password // a string that is hidden in logs and responses
)

// String returns Kafka's name of the type, such as "BOOLEAN".
func (t Type) String() string {
	names := [...]string{
		"STRING", "BOOLEAN", "SHORT", "INT", "LONG", "DOUBLE", "LIST", "CLASS", "PASSWORD"}
	if t < 0 || int(t) >= len(names) {
		return fmt.Sprintf("Type(%d)", int(t))
	}
	return names[t]
}

// Setting declares a key of a connector's configuration.
type Setting struct {
	Name    string
	Type    Type
	Default string
	// Required rejects a missing or empty value.
	Required bool
	// Values, if set, lists the supported values or, for a List, the supported elements. Matching
	// ignores case, and Config returns the spelling given here.
	Values []string
	// Prefix makes the setting stand for all keys that start with Name, such as "headers.".
	Prefix bool
	Doc    string

	// Aliases are other names of the setting, such as those of older versions. Config knows the
	// value by Name only. A Prefix setting has no aliases.
	Aliases []string
	// Ignored marks a setting that is accepted but has no effect, for the reason in Doc. The worker
	// names all such settings in one notice. Use Values if only some values are harmless.
	Ignored bool
	// Unsupported is the error for any value other than Default and Values: why ignoring the setting
	// would be wrong, and what to do instead.
	Unsupported string
}

// SettingError is the reason why one setting is invalid.
type SettingError struct {
	Name    string
	Message string
}

// Error implements error.
func (e *SettingError) Error() string { return e.Name + ": " + e.Message }

// normalize validates a value and returns its canonical form. Errors do not quote the value, since
// it may come from a config provider.
func (s Setting) normalize(value string) (string, error) {
	if s.Unsupported == "" {
		return s.parse(value)
	}
	s.Values = append(slices.Clip(s.Values), s.Default)
	if s.Type == List {
		s.Values = append(s.Values, splitList(s.Default)...)
	}
	value, err := s.parse(value)
	if err != nil {
		return "", errors.New(s.Unsupported)
	}
	return value, nil
}

func (s Setting) parse(value string) (string, error) {
	trimmed := strings.TrimSpace(value)
	switch s.Type {
	case Boolean:
		if trimmed = strings.ToLower(trimmed); trimmed != "true" && trimmed != "false" {
			return "", errors.New("must be true or false")
		}
	case Short, Int, Long:
		bits := 16 << (s.Type - Short)
		if _, err := strconv.ParseInt(trimmed, 10, bits); err != nil {
			return "", fmt.Errorf("must be a %d-bit integer", bits)
		}
	case Double:
		f, err := strconv.ParseFloat(trimmed, 64)
		if err != nil || math.IsNaN(f) || math.IsInf(f, 0) {
			return "", errors.New("must be a number")
		}
	case List:
		return s.normalizeList(trimmed)
	case String, Password:
		if len(s.Values) == 0 {
			return value, nil // white space may be significant, as in a separator
		}
	}
	return s.match(trimmed)
}

func (s Setting) normalizeList(value string) (_ string, err error) {
	if len(s.Values) == 0 {
		return value, nil
	}
	elements := splitList(value)
	for i := range elements {
		if elements[i], err = s.match(elements[i]); err != nil {
			return "", err
		}
	}
	return strings.Join(elements, ","), nil
}

func (s Setting) match(value string) (string, error) {
	if len(s.Values) == 0 {
		return value, nil
	}
	i := slices.IndexFunc(s.Values, func(v string) bool { return strings.EqualFold(v, value) })
	if i < 0 {
		return "", errors.New("unsupported value; use one of: " + strings.Join(s.Values, ", "))
	}
	return s.Values[i], nil
}

func splitList(value string) (elements []string) {
	for element := range strings.SplitSeq(value, ",") {
		if element = strings.TrimSpace(element); element != "" {
			elements = append(elements, element)
		}
	}
	return elements
}
