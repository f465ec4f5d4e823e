package requestfuzz

import (
	"math"
	"reflect"
)

// Filler holds a fuzzer's choices. Its functions receive the name of a field; the elements of a
// list and the target of a pointer have the name of the field that holds them.
type Filler struct {
	// Scalar sets a number, boolean, string, UUID or byte slice.
	Scalar func(name string, field reflect.Value)
	// Present decides whether a nullable field is filled or left unchanged.
	Present func(name string) bool
	// List chooses the shape of a list.
	List func(name string) List
	// Tags, if not nil, sets the UnknownTags field of each struct.
	Tags func(field reflect.Value)
	// Defaults gives each nested struct the protocol's default values before it is filled.
	Defaults bool
}

// List is the shape of a generated list.
type List struct {
	// Length is the number of elements to fill, or Absent.
	Length int
	// RepeatPrevious, if not nil, is called after each element but the first has been filled. It
	// decides whether the previous element replaces it.
	RepeatPrevious func() bool
	// RepeatFirst appends a duplicate of the first element, if there is one.
	RepeatFirst bool
}

// Absent is the length that leaves a list unchanged, which in a new message means null.
const Absent = -1

// Fill sets every field except Version of the kmsg struct that message points to.
func (f Filler) Fill(message any) {
	f.fillStruct(reflect.ValueOf(message).Elem())
}

func (f Filler) fillStruct(part reflect.Value) {
	for i := range part.NumField() {
		switch name := part.Type().Field(i).Name; name {
		case versionField:
		case tagsField:
			if f.Tags != nil {
				f.Tags(part.Field(i))
			}
		default:
			f.fill(name, part.Field(i))
		}
	}
}

func (f Filler) fill(name string, field reflect.Value) {
	switch {
	case field.Kind() == reflect.Struct:
		if part, ok := field.Addr().Interface().(interface{ Default() }); ok && f.Defaults {
			part.Default()
		}
		f.fillStruct(field)
	case field.Kind() == reflect.Pointer:
		if f.Present(name) {
			field.Set(reflect.New(field.Type().Elem()))
			f.fill(name, field.Elem())
		}
	case IsList(field):
		f.fillList(name, field)
	default:
		f.Scalar(name, field)
	}
}

func (f Filler) fillList(name string, list reflect.Value) {
	shape := f.List(name)
	if shape.Length == Absent {
		return
	}
	list.Set(reflect.MakeSlice(list.Type(), shape.Length, shape.Length))
	for i := range shape.Length {
		f.fill(name, list.Index(i))
		if i > 0 && shape.RepeatPrevious != nil && shape.RepeatPrevious() {
			list.Index(i).Set(list.Index(i - 1))
		}
	}
	if shape.RepeatFirst && shape.Length > 0 {
		list.Set(reflect.Append(list, list.Index(0)))
	}
}

// Extremes returns the range of a signed integer that has the size of a numeric field.
func Extremes(field reflect.Value) (smallest, largest int64) {
	largest = math.MaxInt64 >> (64 - field.Type().Bits())
	return -largest - 1, largest
}
