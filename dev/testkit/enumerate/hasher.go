package enumerate

import (
	"reflect"
	"slices"
)

// Hasher computes fingerprints by reflection, so they cover private fields and fields that are
// added later. It follows pointers, and ignores functions. It is not safe for concurrent use.
type Hasher struct {
	ignored []string
	fields  map[reflect.Type][]int
}

// NewHasher returns a Hasher that ignores some fields, named as "Type.field". They must include one
// of every cycle of pointers.
func NewHasher(ignored ...string) *Hasher {
	return &Hasher{ignored: ignored, fields: map[reflect.Type][]int{}}
}

// Sum returns the fingerprint of a sequence of values.
func (h *Hasher) Sum(values ...any) uint64 { return h.add(0, reflect.ValueOf(values)) }

func (h *Hasher) add(sum uint64, v reflect.Value) uint64 {
	switch v.Kind() {
	case reflect.Invalid, reflect.Func:
		return mix(sum, 0)
	case reflect.Bool:
		if v.Bool() {
			return mix(sum, 1)
		}
		return mix(sum, 0)
	case reflect.String:
		return mixText(sum, v.String())
	case reflect.Pointer:
		if !v.IsNil() {
			sum = mix(sum, 1)
		}
		return h.add(sum, v.Elem())
	case reflect.Interface:
		if !v.IsNil() {
			sum = mixText(sum, v.Elem().Type().String())
		}
		return h.add(sum, v.Elem())
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			sum = h.add(sum, v.Index(i))
		}
		return mix(sum, uint64(v.Len()))
	case reflect.Map:
		entries := uint64(0)
		for key, value := range v.Seq2() {
			entries += h.add(h.add(0, key), value)
		}
		return mix(sum, entries)
	case reflect.Struct:
		for _, i := range h.fieldsOf(v.Type()) {
			sum = h.add(sum, v.Field(i))
		}
		return sum
	}
	if v.CanInt() {
		return mix(sum, uint64(v.Int()))
	}
	return mix(sum, v.Uint()) // panics for an unsupported kind
}

func (h *Hasher) fieldsOf(t reflect.Type) []int {
	fields, known := h.fields[t]
	if known {
		return fields
	}
	for i := range t.NumField() {
		if !slices.Contains(h.ignored, t.Name()+"."+t.Field(i).Name) {
			fields = append(fields, i)
		}
	}
	h.fields[t] = fields
	return fields
}

// mix adds a value to a fingerprint, with the finalizer of SplitMix64.
func mix(sum, value uint64) uint64 {
	x := (sum ^ value) + 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

func mixText(sum uint64, text string) uint64 {
	for i := range len(text) {
		sum = mix(sum, uint64(text[i]))
	}
	return mix(sum, uint64(len(text)))
}
