package model

import (
	"reflect"
	"sync"
)

// sharable marks immutable values, which states may share.
type sharable interface{ constant() }

// copyOf returns a deep copy of a state. Only values that implement sharable, and byte slices, are
// shared with the original. All fields must be exported, so that reflection can set them.
func copyOf[T any](state T) T {
	var to T
	copyInto(reflect.ValueOf(&to).Elem(), reflect.ValueOf(state))
	return to
}

// copyInto sets to, which must be a zero value, to a deep copy of from.
func copyInto(to, from reflect.Value) {
	if isConstant(from.Type()) {
		to.Set(from)
		return
	}
	switch from.Kind() {
	case reflect.Pointer:
		if !from.IsNil() {
			to.Set(reflect.New(from.Type().Elem()))
			copyInto(to.Elem(), from.Elem())
		}
	case reflect.Struct:
		to.Set(from)
		for i := range from.NumField() {
			if field := from.Field(i); !isConstant(field.Type()) {
				to.Field(i).SetZero()
				copyInto(to.Field(i), field)
			}
		}
	case reflect.Slice:
		if from.IsNil() {
			return
		}
		to.Set(reflect.MakeSlice(from.Type(), from.Len(), from.Len()))
		if isConstant(from.Type().Elem()) {
			reflect.Copy(to, from)
			return
		}
		for i := range from.Len() {
			copyInto(to.Index(i), from.Index(i))
		}
	default:
		panic("a state of the model has a " + from.Type().String())
	}
}

// isConstant reports whether plain assignment is enough to copy a value of type t.
func isConstant(t reflect.Type) bool {
	if kind := t.Kind(); kind != reflect.Pointer && kind != reflect.Struct && kind != reflect.Slice {
		return findConstant(t)
	}
	is, known := constantTypes.Load(t)
	if !known {
		is = findConstant(t)
		constantTypes.Store(t, is)
	}
	return is.(bool)
}

// constantTypes caches the results of findConstant, which takes longer than copying a value.
var constantTypes sync.Map

func findConstant(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Pointer:
		return t.Implements(reflect.TypeFor[sharable]())
	case reflect.Struct:
		for i := range t.NumField() {
			if !isConstant(t.Field(i).Type) {
				return false
			}
		}
	case reflect.Slice:
		// Byte slices can be shared, because the model never modifies them in place.
		return t.Elem().Kind() == reflect.Uint8 || t.Implements(reflect.TypeFor[sharable]())
	case reflect.Map, reflect.Interface, reflect.Func, reflect.Chan:
		return false
	}
	return true
}
