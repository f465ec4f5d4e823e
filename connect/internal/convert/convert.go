package convert

import (
	"fmt"

	"odradek/connect"
	"odradek/connect/data"
)

// The Java names of the converters.
const (
	JSONClass   = "org.apache.kafka.connect.json.JsonConverter"
	StringClass = "org.apache.kafka.connect.storage.StringConverter"
	BytesClass  = "org.apache.kafka.connect.converters.ByteArrayConverter"
	HeaderClass = "org.apache.kafka.connect.storage.SimpleHeaderConverter"
)

// Converter converts the keys or the values of one task. It is not safe for concurrent use.
type Converter interface {
	// Append appends the encoding of v to dst, which is not nil. It returns nil for null.
	Append(dst []byte, v data.Value) ([]byte, error)
	// Decode decodes raw, which is nil for null. The result may share its memory.
	Decode(raw []byte) (data.Value, error)
}

// Class is a kind of converter. It has either New or NewRemote.
type Class struct {
	Name      string
	Doc       string // for docs/reference/converters.md
	Settings  []connect.Setting
	New       func(connect.Config) (Converter, error)
	NewRemote func(connect.Config, Role) (Remote, error)
}

// Classes are the converters of keys and values that need no registry.
var Classes = []Class{
	{Name: JSONClass, Doc: jsonDoc, Settings: jsonSettings, New: newJSON},
	{Name: StringClass, Doc: "Writes any value as text, and reads records as strings.",
		Settings: []connect.Setting{{Name: "converter.encoding", Default: "UTF-8",
			Values: []string{"UTF-8", "UTF8"}, Doc: "The character encoding."}},
		New: func(connect.Config) (Converter, error) { return stringConverter{}, nil }},
	{Name: BytesClass, Doc: "Passes bytes through unchanged.",
		New: func(connect.Config) (Converter, error) { return bytesConverter{}, nil }},
	fixedClass[int16]("Short"), fixedClass[int32]("Integer"), fixedClass[int64]("Long"),
	fixedClass[float32]("Float"), fixedClass[float64]("Double"), fixedClass[bool]("Boolean"),
	delegatingClass("BinaryDataConverter"), delegatingClass("ByteBufferConverter"),
}

var (
	optionalString = &data.Schema{Type: data.TypeString, Optional: true}
	optionalBytes  = &data.Schema{Type: data.TypeBytes, Optional: true}
)

type stringConverter struct{}

func (stringConverter) Append(dst []byte, v data.Value) ([]byte, error) {
	if v.Data == nil {
		return nil, nil
	}
	return AppendText(dst, v), nil
}

func (stringConverter) Decode(raw []byte) (data.Value, error) {
	if raw == nil {
		return data.Value{Schema: optionalString}, nil
	}
	return data.Value{Schema: optionalString, Data: string(raw)}, nil
}

type bytesConverter struct{}

func (bytesConverter) Append(dst []byte, v data.Value) ([]byte, error) {
	switch raw := v.Data.(type) {
	case nil:
		return nil, nil
	case []byte:
		return append(dst, raw...), nil
	}
	return nil, fmt.Errorf("the value is %s, not bytes; use StringConverter or JsonConverter",
		data.TypeOf(v.Data))
}

func (bytesConverter) Decode(raw []byte) (data.Value, error) {
	if raw == nil {
		return data.Value{Schema: optionalBytes}, nil
	}
	return data.Value{Schema: optionalBytes, Data: raw}, nil
}
