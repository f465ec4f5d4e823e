package streams

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"

	"odradek/streams/internal/flow"
)

// Codec converts keys or values to and from bytes. It never sees null. It must be safe for
// concurrent use, and must encode equal keys as equal bytes.
type Codec[T any] interface {
	// Append appends the encoding of value to dst and returns the extended slice.
	Append(dst []byte, value T) ([]byte, error)
	// Decode returns the value that data encodes. It must not modify or retain data.
	Decode(data []byte) (T, error)
}

var (
	// Bytes leaves bytes unchanged.
	Bytes Codec[[]byte] = bytesCodec{}
	// String encodes a string as its bytes, without validating UTF-8.
	String Codec[string] = stringCodec{}
	// Int64 encodes 8 big-endian bytes, like Java's Serdes.Long.
	Int64 Codec[int64] = int64Codec{}
	// Int32 encodes 4 big-endian bytes, like Java's Serdes.Integer.
	Int32 Codec[int32] = int32Codec{}
	// Decimal encodes an integer as decimal text.
	Decimal Codec[int64] = decimalCodec{}
)

// JSON returns a codec that uses encoding/json.
func JSON[T any]() Codec[T] { return jsonCodec[T]{} }

// Nullable returns a codec with the same encoding for pointers, so that callbacks can tell null
// from the zero value, and can return null.
func Nullable[T any](codec Codec[T]) Codec[*T] {
	if codec == nil {
		return nil // the step that receives the nil codec reports the error
	}
	return nullableCodec[T]{codec}
}

type bytesCodec struct{}

func (bytesCodec) Append(dst, v []byte) ([]byte, error) { return append(dst, v...), nil }
func (bytesCodec) Decode(data []byte) ([]byte, error)   { return append([]byte{}, data...), nil }

type stringCodec struct{}

func (stringCodec) Append(dst []byte, v string) ([]byte, error) { return append(dst, v...), nil }
func (stringCodec) Decode(data []byte) (string, error)          { return string(data), nil }

type int64Codec struct{}

func (int64Codec) Append(dst []byte, v int64) ([]byte, error) {
	return binary.BigEndian.AppendUint64(dst, uint64(v)), nil
}

func (int64Codec) Decode(data []byte) (int64, error) {
	if len(data) != 8 {
		return 0, fmt.Errorf("an Int64 has 8 bytes, not %d; use Decimal for text", len(data))
	}
	return int64(binary.BigEndian.Uint64(data)), nil
}

type int32Codec struct{}

func (int32Codec) Append(dst []byte, v int32) ([]byte, error) {
	return binary.BigEndian.AppendUint32(dst, uint32(v)), nil
}

func (int32Codec) Decode(data []byte) (int32, error) {
	if len(data) != 4 {
		return 0, fmt.Errorf("an Int32 has 4 bytes, not %d; use Decimal for text", len(data))
	}
	return int32(binary.BigEndian.Uint32(data)), nil
}

type decimalCodec struct{}

func (decimalCodec) Append(dst []byte, v int64) ([]byte, error) {
	return strconv.AppendInt(dst, v, 10), nil
}

func (decimalCodec) Decode(data []byte) (int64, error) {
	v, err := strconv.ParseInt(string(data), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%.32q is not a decimal int64: %w", data, errors.Unwrap(err))
	}
	return v, nil
}

type jsonCodec[T any] struct{}

// Append implements Codec.
func (jsonCodec[T]) Append(dst []byte, v T) ([]byte, error) {
	data, err := json.Marshal(&v) // &v finds pointer-receiver marshalers, as in Decode
	return append(dst, data...), err
}

// Decode implements Codec.
func (jsonCodec[T]) Decode(data []byte) (v T, err error) {
	err = json.Unmarshal(data, &v)
	return v, err
}

type nullableCodec[T any] struct{ inner Codec[T] }

// Append implements Codec.
func (c nullableCodec[T]) Append(dst []byte, v *T) ([]byte, error) {
	if v == nil {
		return dst, errors.New("null is not allowed here")
	}
	return c.inner.Append(dst, *v)
}

// Decode implements Codec.
func (c nullableCodec[T]) Decode(data []byte) (*T, error) {
	v, err := c.inner.Decode(data)
	if err != nil {
		return nil, err
	}
	return &v, nil
}

// PartitionKey implements flow.PartitionKeyer.
func (c nullableCodec[T]) PartitionKey(encoded []byte) []byte {
	return flow.PartitionKey(c.inner, encoded)
}

// ForInternalData implements flow.Registering.
func (c nullableCodec[T]) ForInternalData(application string) flow.Codec[*T] {
	return nullableCodec[T]{flow.ForInternalData[T](c.inner, application)}
}

// Inner implements flow.Wrapper.
func (c nullableCodec[T]) Inner() any { return c.inner }

// inheritCodec returns codec if a step leaves the type unchanged, and otherwise nil.
func inheritCodec[To, From any](codec flow.Codec[From]) flow.Codec[To] {
	inherited, _ := codec.(flow.Codec[To])
	return inherited
}

// givenCodecs pairs the codec arguments of a step, and records an error if either is nil.
func givenCodecs[K, V any](
	t *Topology, step string, key Codec[K], value Codec[V],
) flow.Codecs[K, V] {
	if key == nil || value == nil {
		t.builder.Errorf("%s: a codec is nil; pass one such as streams.String", step)
	}
	t.checkCodec(step, key, true)
	t.checkCodec(step, value, false)
	return flow.Codecs[K, V]{Key: key, Value: value}
}

// checkCodec records the error of a flow.Checked codec.
func (t *Topology) checkCodec(step string, codec any, key bool) {
	if checked, ok := flow.As[flow.Checked](codec); ok {
		if err := checked.CheckCodec(key); err != nil {
			t.builder.Errorf("%s: %v", step, err)
		}
	}
}
