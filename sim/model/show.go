package model

import (
	"fmt"
	"reflect"
	"strings"

	"odradek/core/kafka"
)

// shownMax is the length at which formatted text is truncated.
const shownMax = 600

// Show formats a message for display.
func Show(message any) string { return show(reflect.Indirect(reflect.ValueOf(message))) }

// show formats part of a message in the syntax of the jepsen/oracle scripts, omitting empty fields.
func show(v reflect.Value) string {
	text := strings.TrimSpace(write(v))
	if len(text) > shownMax {
		return text[:shownMax] + "..."
	}
	return text
}

func write(v reflect.Value) string {
	switch v.Kind() {
	case reflect.Pointer:
		if v.IsNil() {
			return "null"
		}
		return write(v.Elem())
	case reflect.String:
		return fmt.Sprintf("%q", v.String())
	case reflect.Array:
		return fmt.Sprintf("%x", v.Interface())
	case reflect.Slice:
		if v.Type().Elem().Kind() == reflect.Uint8 {
			return fmt.Sprintf("%d bytes", v.Len())
		}
		items := make([]string, v.Len())
		for i := range items {
			items[i] = write(v.Index(i))
		}
		return "[" + strings.Join(items, ", ") + "]"
	case reflect.Struct:
		return writeFields(v)
	}
	return fmt.Sprint(v.Interface())
}

func writeFields(v reflect.Value) string {
	var items []string
	for i := range v.NumField() {
		name, field := v.Type().Field(i).Name, v.Field(i)
		switch {
		case name == "UnknownTags" || name == "Version" || field.IsZero():
		case strings.HasSuffix(name, "ErrorCode"):
			items = append(items, fmt.Sprint(name, ": ", kafka.ErrorCode(field.Int())))
		default:
			items = append(items, name+": "+write(field))
		}
	}
	return "{" + strings.Join(items, ", ") + "}"
}
