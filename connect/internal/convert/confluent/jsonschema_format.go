package confluent

import (
	"errors"
	"fmt"
	"slices"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/convert/mapping"
	"odradek/connect/internal/javaconfig"
	"odradek/schema"
	"odradek/schema/jsonschema"
)

const extrasSetting = "preserve.additional.properties"

const jsonDoc = "Writes and reads JSON with a registered JSON Schema. A sink reads an object " +
	"with properties as a struct, following $ref and allOf. A property that is not required is " +
	"optional, and gets its default if it is missing. A default of another type is ignored. " +
	"An integer has 64 bits and a number is a " +
	"double; a value that does not fit makes a bad record. A tuple, a value that contains itself, " +
	"and one with alternatives that are not all strings become JSON text. A source omits a null " +
	"that the schema does not allow. It writes NaN and the infinities as strings, which a consumer " +
	"that validates records rejects."

// jsonSettings are the options of the mapping to JSON Schema.
var jsonSettings = slices.Concat([]connect.Setting{
	{Name: "decimal.format", Default: "BASE64", Values: []string{"BASE64", "NUMERIC"},
		Doc: "How decimals are written. Both forms are read."},
	{Name: "object.additional.properties", Type: connect.Boolean, Default: "true",
		Doc: "Write open objects. Set it to false for a new source, because only closed objects " +
			"can gain a field with BACKWARD compatibility."},
	{Name: "use.optional.for.nonrequired", Type: connect.Boolean, Default: "false",
		Doc: "Also in a converter's own schemas, make the properties optional that are not required."},
	{Name: extrasSetting, Type: connect.Boolean, Default: "false",
		Doc: "Keep undeclared properties in the field " + mapping.ExtrasField + ". " +
			"Otherwise they make a bad record."},
	{Name: "json.fail.invalid.schema", Type: connect.Boolean, Default: "false",
		Doc: "Validate each record against all keywords of its schema, not only the types. A " +
			"source that uses a registered schema always does."},
	{Name: "flatten.singleton.unions", Type: connect.Boolean, Default: "true",
		Unsupported: "a oneOf with one branch is always read as that branch"},
}, javaconfig.Ignored("It applies only to Java objects.", `json.write.dates.iso8601
	json.fail.unknown.properties json.oneof.for.nullables oneof.for.nullables json.indent.output`))

// jsonFormat maps the data model to JSON Schema and back, as Confluent's JsonSchemaConverter does.
// A part of a schema that allows values of several types is JSON text.
type jsonFormat struct {
	numeric, open, allOptional, extras, validate bool
}

// newJSONFormat returns the format for a converter's configuration.
func newJSONFormat(c connect.Config, role convert.Role) (mapping.Format, error) {
	selected := !role.Sink && (c.Bool("use.latest.version") || c.Int("use.schema.id") >= 0)
	return jsonFormat{numeric: c.String("decimal.format") == "NUMERIC",
		open: c.Bool("object.additional.properties"), allOptional: c.Bool("use.optional.for.nonrequired"),
		extras: c.Bool(extrasSetting), validate: selected || c.Bool("json.fail.invalid.schema")}, nil
}

// jsonCodec implements mapping.Codec.
type jsonCodec struct {
	jsonFormat
	message   schema.Message
	root      *jsonNode
	projector mapping.Projector
	buffer    []byte
}

// Compile implements mapping.Format.
func (f jsonFormat) Compile(m schema.Message) (mapping.Codec, error) {
	c := &jsonCodec{jsonFormat: f, message: m, projector: mapping.Projector{Base64: true}}
	if err := translateJSON(c, m.(*jsonschema.Schema).Document()); err != nil {
		return nil, err
	}
	return c, nil
}

// Schema implements mapping.Codec.
func (c *jsonCodec) Schema() *data.Schema { return c.root.schema }

// Append implements mapping.Codec.
func (c *jsonCodec) Append(dst []byte, v any) (_ []byte, err error) {
	if !c.validate {
		return c.root.append(dst, v)
	}
	if c.buffer, err = c.root.append(c.buffer[:0], v); err != nil {
		return nil, err
	}
	return c.message.Encode(dst, c.buffer)
}

// Decode implements mapping.Codec. The result is schemaless if the schema describes no structure.
func (c *jsonCodec) Decode(payload []byte) (v data.Value, err error) {
	if c.validate {
		// Unlike Decode, this fails if a keyword cannot be checked.
		if c.buffer, err = c.message.Encode(c.buffer[:0], payload); err != nil {
			return v, err
		}
	}
	v.Data, err = c.projector.ParseJSON(payload)
	if err != nil || mapping.IsDocument(c.root.schema) {
		return v, err
	}
	c.projector.Budget = new(mapping.NewBudget(payload))
	if v.Data, err = c.projector.Project(v, c.root.schema); errors.Is(err, mapping.ErrUnknownField) {
		err = fmt.Errorf("%w; declare it, or set the converter's %s=true", err, extrasSetting)
	}
	return data.Value{Schema: c.root.schema, Data: v.Data}, err
}
