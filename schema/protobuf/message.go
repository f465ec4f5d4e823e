package protobuf

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"

	"odradek/schema"
)

// Message is a message type of a Schema.
type Message struct {
	descriptor protoreflect.MessageDescriptor
	types      *types
}

// Descriptor returns the type. Its custom options are unknown fields of its options.
func (m *Message) Descriptor() protoreflect.MessageDescriptor { return m.descriptor }

// Name returns the full name.
func (m *Message) Name() string { return string(m.descriptor.FullName()) }

// Indexes returns the position of the message in its file.
func (m *Message) Indexes() []int { return Indexes(m.descriptor) }

// Indexes returns the position of a message in its file.
func Indexes(d protoreflect.MessageDescriptor) []int {
	var indexes []int
	for ok := true; ok; d, ok = d.Parent().(protoreflect.MessageDescriptor) {
		indexes = append(indexes, d.Index())
	}
	slices.Reverse(indexes)
	return indexes
}

// Other returns another message of the same schema or of its imports.
func (m *Message) Other(d protoreflect.MessageDescriptor) *Message { return &Message{d, m.types} }

// Params returns (confluent.field_meta).params of a field in the message's schema, or nil.
func (m *Message) Params(f protoreflect.FieldDescriptor) map[string]string {
	return m.params(f, "confluent.field_meta", &descriptorpb.FieldOptions{})
}

// FileParams returns (confluent.file_meta).params of the message's file, or nil.
func (m *Message) FileParams() map[string]string {
	return m.params(m.descriptor.ParentFile(), "confluent.file_meta", &descriptorpb.FileOptions{})
}

func (m *Message) params(
	d protoreflect.Descriptor, extension protoreflect.FullName, options proto.Message,
) map[string]string {
	x, err := m.types.FindExtensionByName(extension)
	if err != nil || x.TypeDescriptor().Message() == nil || x.TypeDescriptor().IsList() {
		return nil
	}
	data := d.Options().ProtoReflect().GetUnknown()
	field := x.TypeDescriptor().Message().Fields().ByName("params")
	if (proto.UnmarshalOptions{Resolver: m.types}).Unmarshal(data, options) != nil ||
		!proto.HasExtension(options, x) || field == nil || !field.IsMap() {
		return nil
	}
	params := map[string]string{}
	meta := options.ProtoReflect().Get(x.TypeDescriptor()).Message()
	for key, value := range meta.Get(field).Map().Range {
		params[key.String()] = value.String()
	}
	return params
}

// Unmarshal parses a payload within the limits of package schema. It rejects fields that the schema
// does not have, and leaves the content of an Any as bytes.
func (m *Message) Unmarshal(payload []byte) (*dynamicpb.Message, error) {
	return newDecoder(m.types).unmarshal(m.descriptor, payload, 1)
}

// CheckSize returns an error if a payload is malformed or exceeds the limits of package schema.
func (m *Message) CheckSize(payload []byte) error {
	return newDecoder(m.types).scan(m.descriptor, payload, 1)
}

// Canonical returns a payload in which each field and each key of a map occurs once, with the value
// that Protobuf's rules for merging give it.
func (m *Message) Canonical(payload []byte) (_ []byte, err error) {
	defer guard(&err)
	value, err := m.Unmarshal(payload)
	if err != nil {
		return nil, err
	}
	return m.types.marshal(nil, value)
}

// Decode appends a payload to dst in Protobuf's JSON mapping, with the schema's field names. A
// field without presence appears even if it has its default value. An Any whose type is neither in
// the schema nor well known is {"@type": URL, "value": BASE64}.
func (m *Message) Decode(dst, payload []byte) (_ []byte, err error) {
	defer guard(&err)
	value, err := newDecoder(m.types).decode(m.descriptor, payload, 1)
	if err != nil {
		return nil, err
	}
	document, err := protojson.MarshalOptions{UseProtoNames: true, EmitDefaultValues: true,
		AllowPartial: true, Resolver: m.types}.Marshal(value)
	if err != nil {
		return nil, plain(err)
	}
	out := bytes.NewBuffer(dst)
	if err := json.Compact(out, document); err != nil { // protojson adds spaces at random
		return nil, err
	}
	if out.Len()-len(dst) > schema.DecodedBytesMax {
		return nil, errRecordSize
	}
	return out.Bytes(), nil
}

// Encode appends the payload for a document in Protobuf's JSON mapping. Equal values give equal
// bytes, with fields in the order of their numbers.
func (m *Message) Encode(dst, document []byte) (_ []byte, err error) {
	defer guard(&err)
	if len(document) > schema.DecodedBytesMax {
		return nil, errRecordSize
	}
	value := dynamicpb.NewMessage(m.descriptor)
	err = protojson.UnmarshalOptions{Resolver: m.types, AllowPartial: true,
		RecursionLimit: schema.NestingMax + 1}.Unmarshal(document, value)
	if err != nil {
		return nil, withPath(plain(err), document)
	}
	if m.types.hasAny {
		if err := m.types.unwrap(value); err != nil {
			return nil, err
		}
	}
	out, err := m.types.marshal(dst, value)
	if err != nil {
		return nil, err
	}
	// Nothing is written that Decode would reject for its size or for a missing field.
	if _, err := newDecoder(m.types).decode(m.descriptor, out[len(dst):], 1); err != nil {
		return nil, err
	}
	return out, nil
}

var deterministic = proto.MarshalOptions{Deterministic: true, AllowPartial: true}

var (
	errRecordSize    = fmt.Errorf("the decoded record exceeds %d bytes", schema.DecodedBytesMax)
	errRecordNesting = fmt.Errorf("the record is nested more than %d deep", schema.NestingMax)
)
