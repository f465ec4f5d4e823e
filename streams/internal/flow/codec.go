package flow

import (
	"errors"
	"fmt"
	"reflect"

	"odradek/streams/internal/task"
)

// Codec has the methods of streams.Codec, which documents them.
type Codec[T any] interface {
	Append(dst []byte, value T) ([]byte, error)
	Decode(data []byte) (T, error)
}

// Codecs are the codecs of a stream, topic or key-value store. An unknown codec is nil.
type Codecs[K, V any] struct {
	Key   Codec[K]
	Value Codec[V]
}

// PartitionKeyer is a key codec for which only a part of the encoding selects the partition.
type PartitionKeyer interface {
	PartitionKey(encoded []byte) []byte
}

// PartitionKey returns the part of an encoded key that selects the partition.
func PartitionKey(codec any, encoded []byte) []byte {
	if keyer, ok := codec.(PartitionKeyer); ok && encoded != nil {
		return keyer.PartitionKey(encoded)
	}
	return encoded
}

// Coder is a codec with a buffer, for one operator of one task. Its methods return no error: they
// pass it to Operator.Fail, which abandons the task's current step.
type Coder[T any] struct {
	op     *task.Operator
	codec  Codec[T]
	what   string
	buffer []byte
	input  bool // it decodes the records of a user's topic
}

// NewCoder returns a coder that encodes for the application itself. The argument what names the
// data in errors, such as "key".
func NewCoder[T any](op *task.Operator, what string, codec Codec[T]) *Coder[T] {
	codec = ForInternalData(codec, op.Application())
	return &Coder[T]{op: op, codec: codec, what: what, buffer: []byte{}}
}

// Coders returns new coders for the key and the value.
//
//go:noinline
func (c Codecs[K, V]) Coders(op *task.Operator) (*Coder[K], *Coder[V]) {
	return NewCoder(op, "key", c.Key), NewCoder(op, "value", c.Value)
}

// OutputCoders is Coders for a user's topic.
func (c Codecs[K, V]) OutputCoders(op *task.Operator) (*Coder[K], *Coder[V]) {
	keys, values := c.Coders(op)
	values.codec = c.Value // key codecs register nothing
	return keys, values
}

// Append appends the encoding of value to dst.
func (c *Coder[T]) Append(dst []byte, value T) []byte {
	dst, err := c.codec.Append(dst, value)
	if err != nil {
		c.op.Fail(fmt.Errorf("encode %s: %w", c.what, err))
	}
	return dst
}

// Encode returns the encoding of value, which is not nil and is valid until the next Encode.
func (c *Coder[T]) Encode(value T) []byte {
	if c.buffer = c.Append(c.buffer[:0], value); c.buffer == nil {
		c.buffer = []byte{}
	}
	return c.buffer
}

// EncodeNullable is Encode, but returns nil if null is set.
func (c *Coder[T]) EncodeNullable(value T, null bool) []byte {
	if null {
		return nil
	}
	return c.Encode(value)
}

// Decode returns the value that data encodes, or the zero value if data is nil.
func (c *Coder[T]) Decode(data []byte) (value T) {
	if data == nil {
		return value
	}
	value, err := c.codec.Decode(data)
	if err != nil {
		if e, unfit := errors.AsType[SchemaError](err); unfit && !c.input {
			c.op.Stop(fmt.Errorf("decode stored %s: %w; restore the schema in the registry, use one "+
				"that can read it, or reset the application", c.what, err))
		} else if e.Remedy != "" {
			c.op.Stop(fmt.Errorf("decode %s: %w; %s", c.what, err, e.Remedy))
		}
		c.op.Fail(fmt.Errorf("decode %s: %w", c.what, err))
	}
	return value
}

// Null detects callback results that represent null: a nil pointer, interface or []byte.
type Null[T any] struct{ test func(T) bool }

// NullOf returns the Null for T. It uses reflection, so call it once rather than for each record.
func NullOf[T any]() Null[T] {
	var zero T
	switch t := reflect.TypeFor[T](); {
	case t.Kind() == reflect.Pointer || t.Kind() == reflect.Interface:
		return Null[T]{func(v T) bool { return any(v) == any(zero) }}
	case t == reflect.TypeFor[[]byte]():
		return Null[T]{func(v T) bool { return any(v).([]byte) == nil }}
	case t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Uint8:
		return Null[T]{func(v T) bool { return reflect.ValueOf(v).IsNil() }}
	}
	return Null[T]{}
}

// Is reports whether value means null.
func (n Null[T]) Is(value T) bool { return n.test != nil && n.test(value) }
