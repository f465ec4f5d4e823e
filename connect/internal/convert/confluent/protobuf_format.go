package confluent

import (
	"fmt"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/convert/mapping"
	"odradek/schema"
	"odradek/schema/protobuf"
)

const (
	optionalSetting = "optional.for.nullables"
	wrapperSetting  = "wrapper.for.nullables"
	zeroSetting     = "zero.for.nulls"
	fractionSetting = "submillisecond.handling.mode"
	metadataSetting = "connect.meta.data"
	entriesSetting  = "map.for.entry.lists"
	orderSetting    = "oneof.fields.last"
)

const protoDoc = "Writes and reads Protobuf. Unlike in Confluent's converter, fields keep their " +
	"numbers across versions, and a new or renamed field gets an unused one. A source therefore " +
	"needs permission to read its subjects and its topics. A null list or map is marked by a field " +
	"NAME_is_null, and a null element is an error. A sink reads uint64 and fixed64 as decimals, and " +
	"Struct, Value, ListValue and a nested message that contains itself as JSON text. With " +
	"use.latest.version, it matches fields and enum values by number, and gives them their latest " +
	"names."

// protoSettings are the options of the mapping to Protobuf.
var protoSettings = []connect.Setting{
	{Name: optionalSetting, Type: connect.Boolean, Default: "true",
		Doc: "Write optional fields with the keyword optional, unless " + wrapperSetting + " is set. " +
			"Without either, a null scalar is an error."},
	{Name: wrapperSetting, Type: connect.Boolean, Default: "false",
		Doc: "Map optional scalars to wrappers such as google.protobuf.StringValue, and back."},
	{Name: zeroSetting, Type: connect.Boolean, Default: "false",
		Doc: "Write zero or an empty list for a null that a field cannot represent."},
	{Name: fractionSetting, Default: "fail", Values: []string{"fail", "keep", "truncate"},
		Doc: "How a sink reads a Timestamp or TimeOfDay that is finer than a millisecond. truncate " +
			"drops the finer digits, and keep reads Debezium's ZonedTimestamp and NanoTime."},
	{Name: "scrub.invalid.names", Type: connect.Boolean, Default: "false",
		Doc: "Replace the characters that Protobuf forbids in names."},
	{Name: "int.for.enums", Type: connect.Boolean, Default: "false",
		Doc: "Map enums to their numbers instead of their names."},
	{Name: "flatten.unions", Type: connect.Boolean, Default: "false",
		Doc: "Read the members of a oneof as fields of their message."},
	{Name: "generate.index.for.unions", Type: connect.Boolean, Default: "true",
		Doc: "Append its index to the name of a oneof."},
	{Name: metadataSetting, Type: connect.Boolean, Default: "true",
		Doc: "Write the names, parameters and defaults of schemas as options of their fields. " +
			"Without them, a sink cannot tell Debezium's times from integers. If this and " +
			"optional.for.nullables are false, the schema is Confluent's default one. A subject that " +
			"began without the options keeps its types, because sinks have created columns with them."},
	{Name: entriesSetting, Type: connect.Boolean, Default: "false",
		Doc: "Read every list of messages named *Entry, with a key and a value, as a map, as " +
			"Confluent's converter does. Unless this is set, only a list in the form that a converter " +
			"writes is a map. With an explicit false, a nested *Entry message does not suffice."},
	{Name: orderSetting, Type: connect.Boolean, Default: "false",
		Doc: "Write the members of a oneof after the other fields, as Go's Protobuf library does, " +
			"instead of by number, as Java and Python do. Unless this is set, a source continues the " +
			"order of its topic's keys, and stops if it cannot find it."},
	{Name: "enhanced.protobuf.schema.support", Type: connect.Boolean, Ignored: true,
		Doc: "Schemas always have the full names of their messages."},
	{Name: "wrapper.for.raw.primitives", Type: connect.Boolean, Default: "true",
		Unsupported: "a key or value that is a wrapper is always read as its content"},
	{Name: "optional.for.proto2", Type: connect.Boolean, Default: "true",
		Unsupported: "a missing optional field is always read as null"},
	{Name: "generate.struct.for.nulls", Type: connect.Boolean, Default: "false",
		Unsupported: "a missing message is always read as null"},
	{Name: "skip.known.types", Type: connect.Boolean, Default: "true",
		Unsupported: "the well-known types are never registered"},
}

// protoFormat maps the data model to Protobuf and back, as Confluent's ProtobufConverter does.
// Where that converter would change a value, this one keeps it or fails.
//
// Each message is compiled to a plan that reads and writes the wire format directly. A plan reads
// only payloads in which every field occurs once, as all serializers write them. The Protobuf
// library merges any other payload first, and explains a malformed one.
type protoFormat struct {
	optionals, wrappers, zeros, scrub bool
	enumNumbers, flatten, indexUnions bool
	fractions                         string
	metadata                          bool
	entryMaps, entriesChosen          bool
	// orderChosen is set if oneofsLast is not merely the default.
	oneofsLast, orderChosen bool
	// adopted has oneofsLast for the keys of each topic, unless it is chosen.
	adopted   map[string]bool
	sink, key bool
	// isTarget is set if records are projected onto the schemas.
	isTarget bool
}

// newProtoFormat returns the format for a converter's configuration.
func newProtoFormat(c connect.Config, role convert.Role) (mapping.Format, error) {
	f := protoFormat{wrappers: c.Bool(wrapperSetting), zeros: c.Bool(zeroSetting),
		scrub: c.Bool("scrub.invalid.names"), enumNumbers: c.Bool("int.for.enums"),
		flatten: c.Bool("flatten.unions") || !role.Sink, indexUnions: c.Bool("generate.index.for.unions"),
		metadata: c.Bool(metadataSetting), adopted: map[string]bool{},
		entryMaps: c.Bool(entriesSetting), entriesChosen: c.Has(entriesSetting),
		oneofsLast: c.Bool(orderSetting) && !role.Sink, orderChosen: c.Has(orderSetting),
		sink: role.Sink, key: role.Key, isTarget: !role.Sink || c.Bool("use.latest.version")}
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
func (f protoFormat) Rename(name string) string {
	switch {
	case !f.scrub:
		return name
	case strings.HasPrefix(name, "_"):
		return mapping.Scrub("x" + name)
	}
	return mapping.Scrub(name)
}

// protoCodec implements mapping.Codec.
type protoCodec struct {
	protoFormat
	message *protobuf.Message
	reader  *protobuf.Message // the version that supplies the names
	root    element

	// The state of the compilation.
	plans     map[[2]protoreflect.MessageDescriptor]*plan
	bareFiles map[protoreflect.FileDescriptor]bool // see mayBeNamedMap
	planned   int                                  // the fields of all plans
	defaults  []func()                             // to run when all types are complete
	err       error

	// The state of the payload being decoded.
	budget mapping.Budget
	depth  int
}

// Compile implements mapping.Format.
func (f protoFormat) Compile(m schema.Message) (mapping.Codec, error) { return f.Resolve(m, m) }

// Resolve implements mapping.Numbered.
func (f protoFormat) Resolve(writer, reader schema.Message) (mapping.Codec, error) {
	c := &protoCodec{protoFormat: f,
		message:   writer.(*protobuf.Message),
		reader:    reader.(*protobuf.Message),
		plans:     map[[2]protoreflect.MessageDescriptor]*plan{},
		bareFiles: map[protoreflect.FileDescriptor]bool{}}
	d := c.message.Descriptor()
	if isWrapper(d) {
		c.root = c.wrapper(d, nil)
		return c, nil
	}
	if err := checkSameMessage(d, c.reader.Descriptor()); err != nil {
		return nil, err
	}
	c.root = c.plan(d, c.reader.Descriptor()).element()
	if c.err != nil {
		return nil, c.err
	}
	for _, setDefault := range c.defaults {
		setDefault()
	}
	return c, nil
}

// checkSameMessage accepts a reader of another name only if names and numbers agree. The numbers
// alone could be those of another type of record.
func checkSameMessage(writer, reader protoreflect.MessageDescriptor) error {
	if writer.Name() == reader.Name() {
		return nil
	}
	for i := range writer.Fields().Len() {
		w := writer.Fields().Get(i)
		r := reader.Fields().ByNumber(w.Number())
		if r == nil || r.Name() != w.Name() {
			return fmt.Errorf("the latest version has no message %s, and %s has other fields; "+
				"register a version that has it, or remove use.latest.version",
				writer.FullName(), reader.FullName())
		}
	}
	return nil
}

// Schema implements mapping.Codec.
func (c *protoCodec) Schema() *data.Schema { return c.root.schema }

// Append implements mapping.Codec.
func (c *protoCodec) Append(dst []byte, v any) ([]byte, error) { return c.root.write(dst, v) }

// uncheckedBytesMax is the size of a payload up to which its budget alone bounds the memory.
const uncheckedBytesMax = 64 << 10

// Decode implements mapping.Codec.
func (c *protoCodec) Decode(payload []byte) (data.Value, error) {
	if len(payload) > uncheckedBytesMax {
		if err := c.message.CheckSize(payload); err != nil {
			return data.Value{}, err
		}
	}
	if v, err := c.decode(payload); err == nil {
		return v, nil
	}
	canonical, err := c.message.Canonical(payload)
	if err != nil {
		return data.Value{}, err
	}
	return c.decode(canonical)
}

func (c *protoCodec) decode(payload []byte) (data.Value, error) {
	c.budget = mapping.NewBudget(payload)
	v, err := c.root.read(raw{content: payload}, c.root.schema)
	return data.Value{Schema: c.root.schema, Data: v}, err
}
