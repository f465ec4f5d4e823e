package schemas

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"reflect"

	library "github.com/twmb/avro"

	"odradek/schema"
	"odradek/schema/avro"
)

// Avro returns a codec for values of an Avro schema. It resolves each writer's schema to this one.
//
// T is usually a struct, whose fields match those of the schema by their names or `avro:"name"`
// tags. A pointer is a union with null, and time.Time and *big.Rat are logical types; see
// github.com/twmb/avro. If text is empty, the schema is derived from T.
func Avro[T any](r *Registry, subject, text string, options ...Option) *Codec[T] {
	c := newCodec[T](r, subject, schema.Avro, options)
	derived, err := library.SchemaFor[T]()
	if text == "" && err == nil {
		text = derived.String()
	} else if text == "" && c.err == nil {
		c.err = fmt.Errorf("%w; pass a schema", err)
	}
	return c.withText(text, func(parsed schema.Schema) (_ format[T], err error) {
		f := &avroFormat[T]{schema: parsed.(*avro.Schema)}
		if f.library, err = toLibrary(f.schema); err != nil {
			return nil, err
		}
		if derived != nil {
			if err := checkFields(derived.String(), f.schema, reflect.TypeFor[T]()); err != nil {
				return nil, err
			}
		}
		f.maps = hasMaps(f.schema.Root(), map[*avro.Type]bool{})
		return f, nil
	})
}

func toLibrary(s *avro.Schema) (*library.Schema, error) {
	text, err := s.Essential()
	if err != nil {
		return nil, err
	}
	return library.Parse(text, library.WithLaxNames(func(string) error { return nil }))
}

type avroFormat[T any] struct {
	schema  *avro.Schema
	library *library.Schema
	maps    bool
}

func (f *avroFormat[T]) append(dst []byte, value T) ([]byte, error) {
	out, err := f.library.AppendEncode(dst, &value)
	if err != nil {
		return dst, err
	}
	payload := out[len(dst):]
	if f.schema.Raw() {
		_, n := binary.Varint(payload)
		return append(out[:len(dst)], payload[n:]...), nil
	}
	if err := f.schema.Validate(payload); err != nil { // such as a string that is not UTF-8
		return dst, err
	}
	if f.maps {
		sortMaps(f.schema.Root(), payload)
	}
	return out, nil
}

func (f *avroFormat[T]) decoder(message schema.Message) (func([]byte) (T, error), error) {
	writer := message.(*avro.Schema)
	resolved, err := toLibrary(writer)
	if err == nil {
		resolved, err = library.Resolve(resolved, f.library)
	}
	if err == nil {
		err = checkLogicalTypes(f.schema, writer)
	}
	if err != nil {
		return nil, err
	}
	return func(payload []byte) (value T, err error) {
		if writer.Raw() {
			payload = append(binary.AppendVarint(nil, int64(len(payload))), payload...)
		} else if err := writer.Validate(payload); err != nil {
			return value, err
		}
		_, err = resolved.Decode(payload, &value)
		return value, err
	}, nil
}

func (f *avroFormat[T]) written(registered schema.Schema) (schema.Message, string, error) {
	s := registered.(*avro.Schema)
	theirs, err := toLibrary(s)
	if err != nil {
		return nil, "", err
	}
	layout := f.library.Canonical()
	if !bytes.Equal(theirs.Canonical(), layout) {
		return nil, "", errors.New("the registered schema has other names, fields or types")
	}
	return s, string(layout), nil
}
