package model

import (
	"fmt"
	"reflect"
	"strings"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// difference describes how an observed response differs from the expected one, or returns "". It
// ignores the throttle time and fields that the version lacks.
func difference(expected, seen kmsg.Response) string {
	if expected.Key() != seen.Key() {
		return fmt.Sprintf("an answer to %s, and should be one to %s", kmsg.NameForKey(seen.Key()),
			kmsg.NameForKey(expected.Key()))
	}
	expected.SetVersion(seen.GetVersion())
	onWire := kmsg.ResponseForKey(expected.Key())
	onWire.SetVersion(seen.GetVersion())
	if err := onWire.ReadFrom(expected.AppendTo(nil)); err != nil {
		return "the right answer cannot be encoded: " + err.Error()
	}
	return differ("", reflect.ValueOf(onWire).Elem(), reflect.ValueOf(seen).Elem())
}

// differ describes the first difference between two values of the same type, or returns "".
func differ(path string, expected, seen reflect.Value) string {
	switch expected.Kind() {
	case reflect.Pointer:
		if expected.IsNil() || seen.IsNil() {
			if expected.IsNil() != seen.IsNil() {
				return mismatch(path, expected, seen)
			}
			return ""
		}
		return differ(path, expected.Elem(), seen.Elem())
	case reflect.Struct:
		for i := range expected.NumField() {
			field := expected.Type().Field(i)
			switch field.Name {
			case "Version", "UnknownTags", "ThrottleMillis":
				continue
			}
			if d := differ(join(path, field.Name), expected.Field(i), seen.Field(i)); d != "" {
				return d
			}
		}
		return ""
	case reflect.Slice:
		if expected.Type().Elem().Kind() == reflect.Uint8 {
			return differInBytes(path, expected.Bytes(), seen.Bytes())
		}
		if expected.Len() != seen.Len() {
			return fmt.Sprintf("%s has %d entries, and should have %d: %s", path, seen.Len(),
				expected.Len(), show(expected))
		}
		for i := range expected.Len() {
			at := fmt.Sprintf("%s[%d]", path, i)
			if d := differ(at, expected.Index(i), seen.Index(i)); d != "" {
				return d
			}
		}
		return ""
	}
	if !expected.Equal(seen) {
		return mismatch(path, expected, seen)
	}
	return ""
}

func differInBytes(path string, expected, seen []byte) string {
	for i := range max(len(expected), len(seen)) {
		if i >= len(expected) || i >= len(seen) || expected[i] != seen[i] {
			return fmt.Sprintf("%s has %d bytes that differ from the right %d at %d", path, len(seen),
				len(expected), i)
		}
	}
	return ""
}

func mismatch(path string, expected, seen reflect.Value) string {
	if strings.HasSuffix(path, "ErrorCode") {
		return fmt.Sprintf("%s is %v, and should be %v", path, kafka.ErrorCode(seen.Int()),
			kafka.ErrorCode(expected.Int()))
	}
	return fmt.Sprintf("%s is %s, and should be %s", path, show(seen), show(expected))
}

func join(path, field string) string {
	if path == "" {
		return field
	}
	return path + "." + field
}
