package streams

import (
	"encoding"
	"encoding/json"
	"reflect"

	"odradek/streams/internal/flow"
)

// offerCodecs lets the graph pass the stream through a split topic, if its codecs lose nothing that
// a later step could need.
func (s *Stream[K, V]) offerCodecs() {
	known := s.codecs.Key != nil && s.codecs.Value != nil
	if known && (!s.guessed || suitsAnyValue(s.codecs.Value)) {
		s.port.Node.Encoded = flow.Encoded(s.codecs)
	}
}

// suitsAnyValue reports whether a codec can carry values for which it was not given.
func suitsAnyValue[V any](codec Codec[V]) bool {
	if _, isJSON := codec.(jsonCodec[V]); isJSON {
		return survivesJSON(reflect.TypeFor[V](), map[reflect.Type]bool{})
	}
	return isLossless(codec)
}

// survivesJSON reports whether JSON keeps all fields of a type, and their types. It trusts a type
// that both encodes and decodes itself.
func survivesJSON(t reflect.Type, seen map[reflect.Type]bool) bool {
	if seen[t] {
		return true
	}
	seen[t] = true
	encodes := implements[json.Marshaler](t) || implements[encoding.TextMarshaler](t)
	decodes := implements[json.Unmarshaler](t) || implements[encoding.TextUnmarshaler](t)
	if encodes || decodes {
		return encodes && decodes
	}
	switch kind := t.Kind(); kind {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return survivesJSON(t.Elem(), seen)
	case reflect.Struct:
		for f := range t.Fields() {
			omitted := f.Tag.Get("json") == "-" || !f.IsExported()
			if omitted || !survivesJSON(f.Type, seen) {
				return false
			}
		}
		return true
	default:
		return kind <= reflect.Float64 || kind == reflect.String
	}
}

func implements[I any](t reflect.Type) bool {
	return reflect.PointerTo(t).Implements(reflect.TypeFor[I]())
}
