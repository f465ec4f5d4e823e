package streams

import (
	"reflect"

	"odradek/streams/internal/flow"
)

// The built-in codecs implement flow.Named.

func (bytesCodec) CodecName(bool) string   { return "bytes" }
func (stringCodec) CodecName(bool) string  { return "bytes" }
func (int64Codec) CodecName(bool) string   { return "Int64" }
func (int32Codec) CodecName(bool) string   { return "Int32" }
func (decimalCodec) CodecName(bool) string { return "Decimal" }

// CodecName omits the fields of a value, which are compared separately.
func (jsonCodec[T]) CodecName(key bool) string {
	if key {
		return "JSON " + flow.JSONShape(reflect.TypeFor[T]())
	}
	return "JSON"
}

// CodecName is the name of the inner codec, which has the same encoding.
func (c nullableCodec[T]) CodecName(key bool) string { return flow.CodecName(c.inner, key) }

// JSONType implements flow.Structured.
func (jsonCodec[T]) JSONType() reflect.Type { return reflect.TypeFor[T]() }

// JSONType implements flow.Structured.
func (c nullableCodec[T]) JSONType() reflect.Type { return flow.JSONType(c.inner) }

// CodecName includes the window size, without which a window's start is ambiguous.
func (c windowedCodec[K]) CodecName(key bool) string {
	if c.session {
		return "SessionWindowed(" + flow.CodecName(c.inner, key) + ")"
	}
	size := c.size.String()
	if c.calendar.IsSet() {
		size = c.calendar.String()
	}
	return "TimeWindowed(" + flow.CodecName(c.inner, key) + ", " + size + ")"
}
