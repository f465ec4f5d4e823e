package s3

import (
	"encoding/base64"
	"fmt"
	"strings"
	"unicode/utf8"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/exact"
	"odradek/connect/internal/transform"
)

var formatClasses = classNames("io.confluent.connect.s3.format.",
	"json.JsonFormat", "parquet.ParquetFormat", "bytearray.ByteArrayFormat")

// view is a part of each record that has objects of its own: the value, the key or the headers.
type view struct {
	objectFormat
	name, extension string
	extract         func(*connect.SinkRecord) data.Value

	// The current record's part.
	encoded []byte
	schema  *data.Schema
}

// newViews returns the configured views. The value's is first.
func newViews(c connect.Config) ([]view, error) {
	if extension := c.String("format.bytearray.extension"); !namePart.MatchString(extension) {
		return nil, invalid("format.bytearray.extension", "must be a short suffix, such as .txt")
	}
	values := newFormat(c, c.String("format.class"))
	views := []view{{objectFormat: values, name: "value", extension: values.Extension(),
		extract: func(r *connect.SinkRecord) data.Value { return r.Value }}}
	for _, part := range []string{"keys", "headers"} {
		if !c.Bool("store.kafka." + part) {
			continue
		}
		class := simpleName(c.String(part + ".format.class"))
		v := view{objectFormat: newFormat(c, class), name: part, extract: headersOf}
		if class != "JsonFormat" && class != "ParquetFormat" &&
			(class != "ByteArrayFormat" || part == "headers") {
			return nil, invalid(part+".format.class", "must be JsonFormat or ParquetFormat, or for "+
				"keys, ByteArrayFormat; Confluent's default, AvroFormat, is not supported")
		}
		if v.extension = "." + part + v.Extension(); part == "keys" {
			v.name, v.extract = "key", keyExtractor(class)
		}
		views = append(views, v)
	}
	if c.String("behavior.on.null.values") == "write" && !c.Bool("store.kafka.keys") {
		return nil, invalid("behavior.on.null.values", "write requires store.kafka.keys=true")
	}
	return views, nil
}

// load makes r the current record.
func (v *view) load(r *connect.SinkRecord) (err error) {
	part := v.extract(r)
	v.schema = part.Schema
	if v.encoded, err = v.Append(v.encoded[:0], part); err != nil && v.name == "key" {
		return fmt.Errorf("keys.format.class cannot hold the key (use JsonFormat, or apply this to "+
			"key.converter): %w", err)
	}
	return err
}

func newFormat(c connect.Config, class string) objectFormat {
	if strings.HasSuffix(class, "ParquetFormat") {
		return &parquetFormat{Codec: c.String("parquet.codec")}
	}
	lines := &linesFormat{
		Raw:          strings.HasSuffix(class, "ByteArrayFormat"),
		RawExtension: c.String("format.bytearray.extension"),
		RawSeparator: "\n",
		JSON:         data.JSONFormat{NumericDecimals: c.String("json.decimal.format") == "NUMERIC"},
		Compression:  c.String("s3.compression.type"),
		Level:        c.Int("s3.compression.level"),
	}
	if c.Has("format.bytearray.separator") {
		lines.RawSeparator = c.String("format.bytearray.separator")
	}
	return lines
}

// keyExtractor returns a function that extracts the key, optionally as the only field of a struct.
func keyExtractor(class string) func(*connect.SinkRecord) data.Value {
	var envelope *data.Schema
	return func(r *connect.SinkRecord) data.Value {
		key := r.Key
		if class != "JsonFormat" && transform.IsTruncate(&r.Record) {
			key = emptyKey // the other formats cannot hold a null without a schema
		}
		if class != "ParquetFormat" || key.Schema == nil {
			return key
		}
		if envelope == nil || envelope.Fields[0].Schema != key.Schema {
			envelope = &data.Schema{Type: data.TypeStruct, Name: "RecordKey",
				Fields: []data.Field{{Name: "key", Schema: key.Schema}}}
		}
		return structOf(envelope, key.Data)
	}
}

var (
	emptyKey     = data.Value{Schema: &data.Schema{Type: data.TypeString}, Data: ""}
	headerSchema = &data.Schema{Type: data.TypeStruct, Fields: []data.Field{
		{Name: "key", Schema: &data.Schema{Type: data.TypeString}},
		{Name: "value", Schema: &data.Schema{Type: data.TypeString, Optional: true}}}}
	headersSchema = &data.Schema{Type: data.TypeStruct, Name: "RecordHeaders", Fields: []data.Field{
		{Name: "headers", Schema: &data.Schema{Type: data.TypeArray, Value: headerSchema}}}}
)

func headersOf(r *connect.SinkRecord) data.Value {
	kept := exact.WithoutAddedTypes(r.Headers, r.Origin.Headers)
	headers := make([]any, len(kept))
	for i, h := range kept {
		var value any
		if !utf8.Valid(h.Value) {
			value = base64.StdEncoding.EncodeToString(h.Value)
		} else if h.Value != nil {
			value = string(h.Value)
		}
		headers[i] = structOf(headerSchema, h.Key, value).Data
	}
	return structOf(headersSchema, headers)
}

func structOf(schema *data.Schema, values ...any) data.Value {
	return data.Value{Schema: schema, Data: &data.Struct{Schema: schema, Values: values}}
}
