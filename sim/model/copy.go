package model

import (
	"reflect"
	"sync"
)

// sharable is what states share, since nobody changes it.
type sharable interface{ constant() }

// copyOf copies a state, and all that it refers to but for what is sharable. Fields have to be
// exported.
func copyOf[T any](state T) T {
	var to T
	copyInto(reflect.ValueOf(&to).Elem(), reflect.ValueOf(state))
	return to
}

// copyInto copies a value to where there is none yet.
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

// isConstant reports whether copies may share a value of a type, or are one by assignment.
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

// constantTypes caches findConstant for the model's types: that takes longer than the copying.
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
		// Bytes are never changed in place.
		return t.Elem().Kind() == reflect.Uint8 || t.Implements(reflect.TypeFor[sharable]())
	case reflect.Map, reflect.Interface, reflect.Func, reflect.Chan:
		return false
	}
	return true
}
