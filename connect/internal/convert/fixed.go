package convert

import (
	"encoding/binary"
	"errors"
	"fmt"

	"odradek/connect"
	"odradek/connect/data"
)

// fixedConverter converts one number or boolean to big-endian bytes, as Kafka's serializers do.
type fixedConverter[T any] struct{ schema *data.Schema }

func fixedClass[T int16 | int32 | int64 | float32 | float64 | bool](name string) Class {
	var zero T
	c := fixedConverter[T]{&data.Schema{Type: data.TypeOf(zero), Optional: true}}
	return Class{Name: "org.apache.kafka.connect.converters." + name + "Converter",
		Doc: "Writes and reads one big-endian number or boolean.",
		New: func(connect.Config) (Converter, error) { return c, nil }}
}

// Append implements Converter.
func (c fixedConverter[T]) Append(dst []byte, v data.Value) ([]byte, error) {
	switch v.Data.(type) {
	case nil:
		return nil, nil
	case T:
		return binary.Append(dst, binary.BigEndian, v.Data)
	}
	return nil, fmt.Errorf("the value is %s, not %s; convert it with the ExtractField or Cast "+
		"transform, or use another converter", data.TypeOf(v.Data), c.schema.Type)
}

// Decode implements Converter.
func (c fixedConverter[T]) Decode(raw []byte) (data.Value, error) {
	var value T
	switch size := binary.Size(value); {
	case raw == nil:
		return data.Value{Schema: c.schema}, nil
	case len(raw) != size:
		return data.Value{}, fmt.Errorf("the data has %d bytes, but %s has %d; use the converter "+
			"that matches the topic's format", len(raw), c.schema.Type, size)
	case c.schema.Type == data.TypeBoolean && raw[0] > 1:
		return data.Value{}, errors.New("the byte of a boolean must be 0 or 1")
	}
	_, err := binary.Decode(raw, binary.BigEndian, &value)
	return data.Value{Schema: c.schema, Data: value}, err
}
