package shard

import (
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/wire"
)

// EncodeLarge is like wire.AppendKmsgResponse, but sizes the buffer first. Growing it would
// allocate five times as much, in copies that the garbage collector, and so every shard, waits for.
// It may run on a worker thread.
func EncodeLarge(response kmsg.Response, h *wire.RequestHeader) []byte {
	const headerBytes = 16
	buffer := make([]byte, 0, headerBytes+encodedBytes(reflect.ValueOf(response)))
	return wire.AppendKmsgResponse(buffer, response, h.Version, h.CorrelationID)
}

// encodedBytes estimates the size of a value from above, for any version.
func encodedBytes(v reflect.Value) int {
	const stringLength, arrayLength, tagCount = 2, 4, 1
	switch v.Kind() {
	case reflect.Invalid: // a nil pointer's target
		return stringLength
	case reflect.Map: // unknown tags
		return tagCount
	case reflect.String:
		return stringLength + v.Len()
	case reflect.Pointer:
		return encodedBytes(v.Elem())
	case reflect.Struct:
		bytes := 0
		for i := range v.NumField() {
			bytes += encodedBytes(v.Field(i))
		}
		return bytes
	case reflect.Slice:
		if v.Type().Elem().Kind() == reflect.Uint8 {
			return arrayLength + v.Len()
		}
		bytes := arrayLength
		for i := range v.Len() {
			bytes += encodedBytes(v.Index(i))
		}
		return bytes
	}
	return int(v.Type().Size())
}
