package shard

import (
	"reflect"
)

// Elements counts the array elements of a kmsg message. It stops early above the limit.
func Elements(message any, limit int) int {
	return limit - subtractElements(limit, reflect.ValueOf(message).Elem())
}

// subtractElements subtracts the number of array elements in v from left. It stops early once the
// result is negative.
func subtractElements(left int, v reflect.Value) int {
	const scalarsPerElement = 32
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			left = subtractElements(left, v.Field(i))
		}
	case reflect.Slice:
		if v.Type().Elem().Kind() != reflect.Struct {
			return left - v.Len()/scalarsPerElement
		}
		left -= v.Len()
		for i := 0; i < v.Len() && left >= 0; i++ {
			left = subtractElements(left, v.Index(i))
		}
	}
	return left
}
