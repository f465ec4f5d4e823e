package connectapi

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
)

// Config holds the settings of a connector. When it is decoded from JSON, numbers and booleans are
// converted to strings and null removes a setting, so decoding into an existing Config applies a
// patch.
type Config map[string]string

// UnmarshalJSON implements json.Unmarshaler.
func (c *Config) UnmarshalJSON(text []byte) error {
	var values map[string]any
	if Decode(text, &values) != nil {
		return errors.New("the configuration must be a JSON object")
	}
	if err := checkRepeated(members(text)); err != nil {
		return err
	}
	if *c == nil {
		*c = Config{}
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		switch value := values[name].(type) {
		case nil:
			delete(*c, name)
		case string, json.Number, bool:
			(*c)[name] = fmt.Sprint(value)
		case []any:
			return fmt.Errorf(`setting %q is an array; write a list as one string, such as "a,b"`,
				MaskName(name))
		default:
			return fmt.Errorf("setting %q is an object; expected a string, number or boolean",
				MaskName(name))
		}
	}
	return nil
}

// UnmarshalJSON implements json.Unmarshaler. It requires both fields, so that a misspelled field
// name does not delete the offset.
func (o *Offset) UnmarshalJSON(text []byte) error {
	var fields map[string]map[string]any
	err := Decode(text, &fields)
	partition, hasPartition := fields["partition"]
	offset, hasOffset := fields["offset"]
	if err != nil || !hasPartition || !hasOffset {
		return errors.New(`each offset must have the form {"partition": {...}, "offset": {...} or null}`)
	}
	*o = Offset{Partition: partition, Offset: offset}
	return nil
}

// Decode parses one JSON value. Numbers stay exact, and a syntax error names its line.
func Decode(text []byte, into any) error {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	line := func(offset int64) int {
		return 1 + bytes.Count(text[:min(int(offset), len(text))], []byte("\n"))
	}
	err := decoder.Decode(into)
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		return fmt.Errorf("invalid JSON in line %d: %w", line(max(0, syntax.Offset-1)), err)
	}
	if mismatch, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return fmt.Errorf("unexpected JSON %s in line %d", mismatch.Value, line(mismatch.Offset))
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return errors.New("invalid JSON: unexpected end of input")
	}
	if err != nil {
		return err
	}
	end := decoder.InputOffset()
	if _, err := decoder.Token(); err != io.EOF {
		return fmt.Errorf("invalid JSON: text follows the value that ends in line %d", line(end))
	}
	return nil
}
