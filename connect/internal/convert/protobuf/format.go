package protobuf

import (
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/convert/mapping"
	"odradek/internal/schema"
	"odradek/internal/schema/protobuf"
)

const (
	optionalSetting = "optional.for.nullables"
	wrapperSetting  = "wrapper.for.nullables"
	zeroSetting     = "zero.for.nulls"
	fractionSetting = "submillisecond.handling.mode"
)

// Settings are the options of the mapping.
var Settings = []connect.Setting{
	{Name: optionalSetting, Type: connect.Boolean, Default: "true",
		Doc: "Write optional fields with the keyword optional, unless " + wrapperSetting + " is set."},
	{Name: wrapperSetting, Type: connect.Boolean, Default: "false",
		Doc: "Map optional scalars to wrappers such as google.protobuf.StringValue, and back."},
	{Name: zeroSetting, Type: connect.Boolean, Default: "false",
		Doc: "Write zero or an empty list for a null that a field cannot represent."},
	{Name: fractionSetting, Default: "fail", Values: []string{"fail", "keep", "truncate"},
		Doc: "How a sink reads a Timestamp or TimeOfDay that is finer than a millisecond."},
	{Name: "scrub.invalid.names", Type: connect.Boolean, Default: "false",
		Doc: "Replace the characters that Protobuf forbids in names."},
	{Name: "int.for.enums", Type: connect.Boolean, Default: "false",
		Doc: "Map enums to their numbers instead of their names."},
	{Name: "flatten.unions", Type: connect.Boolean, Default: "false",
		Doc: "Read the members of a oneof as fields of their message."},
	{Name: "generate.index.for.unions", Type: connect.Boolean, Default: "true",
		Doc: "Append its index to the name of a oneof."},
	{Name: "enhanced.protobuf.schema.support", Type: connect.Boolean, Ignored: true,
		Doc: "Schemas always have the full names of their messages."},
	{Name: "connect.meta.data", Type: connect.Boolean, Ignored: true, Doc: "It applies only to Avro."},
	{Name: "wrapper.for.raw.primitives", Type: connect.Boolean, Default: "true",
		Unsupported: "a key or value that is a wrapper is always read as its content"},
	{Name: "optional.for.proto2", Type: connect.Boolean, Default: "true",
		Unsupported: "a missing optional field is always read as null"},
	{Name: "generate.struct.for.nulls", Type: connect.Boolean, Default: "false",
		Unsupported: "a missing message is always read as null"},
	{Name: "skip.known.types", Type: connect.Boolean, Default: "true",
		Unsupported: "the well-known types are never registered"},
}

type format struct {
	optionals, wrappers, zeros, scrub bool
	enumNumbers, flatten, indexUnions bool
	fractions                         string
	sink                              bool
	// isTarget is set if records are projected onto the schemas.
	isTarget bool
}

// New returns the format for a converter's configuration.
func New(c connect.Config, role convert.Role) (mapping.Format, error) {
	f := format{wrappers: c.Bool(wrapperSetting), zeros: c.Bool(zeroSetting),
		scrub: c.Bool("scrub.invalid.names"), enumNumbers: c.Bool("int.for.enums"),
		flatten: c.Bool("flatten.unions") || !role.Sink, indexUnions: c.Bool("generate.index.for.unions"),
		sink: role.Sink, isTarget: !role.Sink || c.Bool("use.latest.version")}
	if f.optionals = c.Bool(optionalSetting) && !f.wrappers; role.Sink {
		f.fractions = c.String(fractionSetting)
	}
	if f.wrappers && c.Has(optionalSetting) && c.Bool(optionalSetting) {
		return f, &connect.SettingError{Name: wrapperSetting,
			Message: "set only one of this and " + optionalSetting}
	}
	return f, nil
}

// Rename applies scrub.invalid.names.
func (f format) Rename(name string) string {
	switch {
	case !f.scrub:
		return name
	case strings.HasPrefix(name, "_"):
		return mapping.Scrub("x" + name)
	}
	return mapping.Scrub(name)
}

// codec implements mapping.Codec.
type codec struct {
	format
	message  *protobuf.Message
	root     element
	messages map[protoreflect.FullName]element
	// hasRequired is set if a message has a required field. The check for those is slow.
	hasRequired bool
	budget      mapping.Budget // of the payload being decoded
}

// Compile implements mapping.Format.
func (f format) Compile(m schema.Message) (mapping.Codec, error) {
	c := &codec{format: f, message: m.(*protobuf.Message),
		messages: map[protoreflect.FullName]element{}}
	d := c.message.Descriptor()
	if c.hasRequired = d.RequiredNumbers().Len() > 0; isWrapper(d) {
		c.root = c.wrapper(d, nil)
	} else {
		c.root = c.structure(d)
	}
	return c, nil
}

// Schema implements mapping.Codec.
func (c *codec) Schema() *data.Schema { return c.root.schema }

// Append implements mapping.Codec.
func (c *codec) Append(dst []byte, v any) ([]byte, error) {
	value, err := c.root.write(v)
	if err != nil {
		return nil, err
	}
	// A key's bytes determine its partition.
	options := proto.MarshalOptions{Deterministic: true, AllowPartial: !c.hasRequired}
	return options.MarshalAppend(dst, value.Message().Interface())
}

// Decode implements mapping.Codec.
func (c *codec) Decode(payload []byte) (data.Value, error) {
	m, err := c.message.Unmarshal(payload)
	if err != nil {
		return data.Value{}, err
	}
	c.budget = mapping.NewBudget(payload)
	v, err := c.root.read(protoreflect.ValueOfMessage(m), c.root.schema)
	return data.Value{Schema: c.root.schema, Data: v}, err
}
