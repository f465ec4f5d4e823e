package confluent

import (
	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/convert/mapping"
	"odradek/schema"
	"odradek/schema/avro"
)

const avroDoc = "Writes the Avro schemas of Confluent's converter. A source needs records with a " +
	"schema, unless it uses a registered one. A sink reads a union of null and one type as an " +
	"optional value, another union as a struct with a field for each branch, an enum as a string, " +
	"and a fixed as bytes. Logical types become Kafka's or Debezium's, a duration becomes {months, " +
	"days, milliseconds}, and a nested record that contains itself becomes JSON text. With " +
	"use.latest.version, aliases match too. Unlike Avro's readers, a sink discards nothing: a " +
	"removed field is an error, and a removed enum symbol stays as it is."

// avroSettings are the options of the mapping to Avro.
var avroSettings = []connect.Setting{
	{Name: "connect.meta.data", Type: connect.Boolean, Default: "true",
		Doc: "Write the names, parameters and exact types of schemas as connect.* properties. " +
			"Without them, a sink cannot tell Debezium's times from integers."},
	{Name: "scrub.invalid.names", Type: connect.Boolean, Default: "false",
		Doc: "Replace the characters that Avro forbids in names. Otherwise they are an error."},
	{Name: "enhanced.avro.schema.support", Type: connect.Boolean, Default: "false",
		Doc: "Name the fields of a union after the full names of its branches."},
	{Name: "allow.optional.map.keys", Type: connect.Boolean, Default: "false",
		Doc: "Write a map with optional string keys as an Avro map, instead of an array of " +
			"entries."},
	{Name: "specific.avro.reader", Ignored: true, Doc: "It applies only to Java objects."},
	{Name: "avro.use.logical.type.converters", Ignored: true, Doc: "It applies only to Java objects."},
	{Name: "flatten.singleton.unions", Type: connect.Boolean, Default: "true",
		Unsupported: "a union with one branch is always read as that branch"},
	{Name: "discard.type.doc.default", Type: connect.Boolean, Default: "false",
		Unsupported: "docs are always written as connect.doc"},
}

const (
	avroNamespace   = "io.confluent.connect.avro."
	avroDefaultName = avroNamespace + "ConnectDefault"
	avroEntryName   = avroNamespace + "MapEntry"
	// defaultPrecision is written for a decimal without a precision.
	defaultPrecision = 64
)

// avroFormat maps the data model to Avro and back, as Confluent's AvroConverter does.
type avroFormat struct {
	metadata, scrub, fullNames, optionalKeys bool
	// isTarget is set if records are projected onto the schemas.
	isTarget bool
}

// newAvroFormat returns the format for a converter's configuration.
func newAvroFormat(c connect.Config, role convert.Role) (mapping.Format, error) {
	return avroFormat{metadata: c.Bool("connect.meta.data"), scrub: c.Bool("scrub.invalid.names"),
		fullNames:    c.Bool("enhanced.avro.schema.support"),
		optionalKeys: c.Bool("allow.optional.map.keys"),
		isTarget:     !role.Sink || c.Bool("use.latest.version")}, nil
}

// Rename applies scrub.invalid.names.
func (f avroFormat) Rename(name string) string {
	if f.scrub {
		return mapping.Scrub(name)
	}
	return name
}

// avroCodec implements mapping.Codec. It walks the Avro type and its schema side by side.
type avroCodec struct {
	avro   *avro.Schema
	schema *data.Schema
}

// Compile implements mapping.Format.
func (f avroFormat) Compile(m schema.Message) (mapping.Codec, error) {
	parsed := m.(*avro.Schema)
	t := avroTranslator{avroFormat: f, named: map[*avro.Type]*data.Schema{}}
	c := avroCodec{parsed, t.translate(parsed.Root())}
	for _, setDefault := range t.defaults {
		setDefault()
	}
	return c, t.err
}

// Schema implements mapping.Codec.
func (c avroCodec) Schema() *data.Schema { return c.schema }

// Append implements mapping.Codec.
func (c avroCodec) Append(dst []byte, v any) ([]byte, error) {
	if c.avro.Raw() {
		raw, err := toBytes(c.avro.Root(), v)
		return append(dst, raw...), err
	}
	return appendAvro(dst, c.avro.Root(), c.schema, v)
}

// Decode implements mapping.Codec.
func (c avroCodec) Decode(payload []byte) (_ data.Value, err error) {
	v := data.Value{Schema: c.schema}
	if c.avro.Raw() {
		v.Data, err = fromBytes(c.avro.Root(), c.schema, payload)
	} else if err = c.avro.Validate(payload); err == nil {
		v.Data, err = newAvroReader(payload).value(c.avro.Root(), c.schema)
	}
	return v, err
}
