package oracle

import (
	"fmt"
	"reflect"
	"strconv"
	"strings"
)

// missing is the value of a variable whose `let` path was not in the response. The transcript
// already shows the error, and the script continues with zero values.
type missing struct{}

// follow resolves a path such as Topics[0].Partitions[1].Offset in a response.
func follow(reply any, path string) (reflect.Value, error) {
	v := reflect.ValueOf(reply)
	if !v.IsValid() {
		return v, fmt.Errorf("there is no response")
	}
	for _, step := range strings.Split(path, ".") {
		name, index, indexed := strings.Cut(strings.TrimSuffix(step, "]"), "[")
		v = reflect.Indirect(v)
		if v.Kind() != reflect.Struct {
			return v, fmt.Errorf("no value at %s", step)
		}
		if v = v.FieldByName(name); !v.IsValid() {
			return v, fmt.Errorf("no field %s", name)
		}
		if !indexed {
			continue
		}
		at, err := strconv.Atoi(index)
		if err != nil || v.Kind() != reflect.Slice || at < 0 || at >= v.Len() {
			return v, fmt.Errorf("no value at %s", step)
		}
		v = v.Index(at)
	}
	return reflect.Indirect(v), nil
}

// variableValue converts a response field to the value of a variable.
func variableValue(v reflect.Value) any {
	if !v.IsValid() {
		return nil
	}
	if id, ok := v.Interface().([16]byte); ok {
		return id
	}
	if content, ok := v.Interface().([]byte); ok {
		return content
	}
	switch {
	case v.CanInt():
		return v.Int()
	case v.Kind() == reflect.String:
		return v.String()
	case v.Kind() == reflect.Bool:
		return v.Bool()
	}
	return missing{}
}
