package model

import "reflect"

// digest is a hash of a state. Different states collide with probability 2^-64.
type digest uint64

func digestOf[T any](state *T) digest {
	d := digest(0)
	d.value(reflect.ValueOf(state).Elem())
	return d
}

// add mixes in a number. The multiplier and the shift come from SplitMix64.
func (d *digest) add(n uint64) {
	x := (uint64(*d) ^ n) * 0x9e3779b97f4a7c15
	*d = digest(x ^ x>>32)
}

func (d *digest) text(s string) {
	d.add(uint64(len(s)))
	for len(s) > 8 {
		d.add(word(s[:8]))
		s = s[8:]
	}
	d.add(word(s))
}

// word packs up to eight bytes into a number.
func word(s string) (n uint64) {
	for i := range len(s) {
		n = n<<8 | uint64(s[i])
	}
	return n
}

func (d *digest) value(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		d.pointer(v)
	case reflect.Struct:
		for i := range v.NumField() {
			d.value(v.Field(i))
		}
	case reflect.Slice, reflect.Array:
		d.add(uint64(v.Len()))
		if v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8 {
			d.text(string(v.Bytes()))
			return
		}
		for i := range v.Len() {
			d.value(v.Index(i))
		}
	case reflect.String:
		d.text(v.String())
	case reflect.Bool:
		if v.Bool() {
			d.add(1)
			return
		}
		d.add(0)
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		d.add(uint64(v.Int()))
	case reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		d.add(v.Uint())
	default:
		panic("a state of the model has a " + v.Type().String())
	}
}

// pointer hashes whether a pointer is nil and, if not, its target.
func (d *digest) pointer(v reflect.Value) {
	if v.IsNil() {
		d.add(0)
		return
	}
	d.add(1)
	switch one := v.Interface().(type) {
	case *Batch:
		one.addTo(d)
	case *Exchange:
		d.add(uint64(v.Pointer())) // the address identifies it, as exchanges are never copied
	default:
		d.value(v.Elem())
	}
}
