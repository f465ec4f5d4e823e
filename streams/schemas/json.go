package schemas

import (
	"encoding/json"
	"fmt"

	"odradek/schema"
	"odradek/schema/jsonschema"
	"odradek/streams/internal/flow"
)

// JSON returns a codec for values of a JSON Schema, which it converts with encoding/json. Whatever
// it reads or writes must match this schema. A required property that a document lacks takes its
// default.
func JSON[T any](r *Registry, subject, text string, options ...Option) *Codec[T] {
	bind := func(parsed schema.Schema) (format[T], error) {
		own := parsed.(*jsonschema.Schema)
		return jsonFormat[T]{own}, own.CheckNew()
	}
	return newCodec[T](r, subject, schema.JSON, options).withText(text, bind)
}

type jsonFormat[T any] struct{ schema *jsonschema.Schema }

func (f jsonFormat[T]) append(dst []byte, value T) ([]byte, error) {
	document, err := json.Marshal(&value)
	if err != nil {
		return dst, err
	}
	return f.schema.Encode(dst, document)
}

func (f jsonFormat[T]) decoder(message schema.Message) (func([]byte) (T, error), error) {
	return func(payload []byte) (value T, err error) {
		document, err := f.schema.Decode(nil, payload)
		if err != nil {
			if document, _ = f.schema.WithDefaults(payload); document != nil {
				document, err = f.schema.Decode(nil, document)
			}
		}
		if err == nil {
			err = json.Unmarshal(document, &value)
		} else if _, invalid := message.Decode(nil, payload); invalid == nil {
			err = flow.SchemaError{Err: fmt.Errorf("the codec's schema rejects the value: %w", err)}
		}
		return value, err
	}, nil
}

func (f jsonFormat[T]) written(registered schema.Schema) (schema.Message, string, error) {
	if problems := registered.CanRead(f.schema); problems != nil {
		return nil, "", fmt.Errorf("the registered schema is stricter: %v", problems[0])
	}
	return f.schema, "", nil
}
