package confluent

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/connect/data"
	"odradek/connect/internal/convert/mapping"
	"odradek/connect/internal/jsontext"
)

var avroPrimitives = map[data.Type]string{
	data.TypeInt8: "int", data.TypeInt16: "int", data.TypeInt32: "int", data.TypeInt64: "long",
	data.TypeFloat32: "float", data.TypeFloat64: "double", data.TypeBoolean: "boolean",
	data.TypeString: "string", data.TypeBytes: "bytes",
}

// avroLogicalTypes has only Kafka's types. Confluent writes Debezium's without a logical type.
var avroLogicalTypes = map[string]string{data.DecimalName: "decimal", data.DateName: "date",
	data.TimeName: "time-millis", data.TimestampName: "timestamp-millis"}

// Define implements mapping.Format. The text has Confluent's properties in Confluent's order, so
// that a registry gives both the same ID.
func (f avroFormat) Define(s *data.Schema) (text, name string, err error) {
	d := avroDefiner{avroFormat: f, records: map[string]*data.Schema{}}
	if s.Type == data.TypeStruct {
		name = d.recordName(s)
	}
	text = d.schema(s)
	return text, name, d.err
}

type avroDefiner struct {
	avroFormat
	records map[string]*data.Schema // the definition of each full name
	unnamed []*data.Schema
	// nonFinite is set by a literal with NaN or an infinity. Avro has no notation for those, so
	// registries and readers reject them as a field's default.
	nonFinite bool
	err       error
}

func (d *avroDefiner) fail(err error) { d.err = cmp.Or(d.err, err) }

func (d *avroDefiner) schema(s *data.Schema) string {
	switch {
	case s == nil:
		d.fail(errors.New("a member of the schema has no schema"))
		return ""
	case !s.Optional:
		return d.required(s)
	case s.Default != nil && s.Type != data.TypeStruct: // a default must match the first branch
		return `[` + d.required(s) + `,"null"]`
	}
	return `["null",` + d.required(s) + `]`
}

func (d *avroDefiner) required(s *data.Schema) string {
	var o jsontext.Object
	switch {
	case s.Type == data.TypeStruct:
		name := d.recordName(s)
		if o = d.record(name, s); o == nil {
			return jsontext.Quote(name)
		}
	case s.Type == data.TypeArray:
		o.Add("type", `"array"`).Add("items", d.schema(s.Value))
	case s.Type == data.TypeMap && d.hasStringKeys(s):
		o.Add("type", `"map"`).Add("values", d.schema(s.Value))
	case s.Type == data.TypeMap:
		o.Add("type", `"array"`).Add("items", d.entry(s))
	default:
		o.AddString("type", avroPrimitives[s.Type])
	}
	if scale, ok := s.Scale(); ok {
		o.Add("scale", fmt.Sprint(scale))
		o.Add("precision", cmp.Or(s.Parameter(mapping.PrecisionParameter), fmt.Sprint(defaultPrecision)))
	}
	if d.metadata {
		d.annotate(&o, s)
	}
	if o.AddString("logicalType", avroLogicalTypes[s.Name]); len(o) == 1 {
		return jsontext.Quote(avroPrimitives[s.Type])
	}
	return o.String()
}

func (d *avroDefiner) annotate(o *jsontext.Object, s *data.Schema) {
	if o.AddString("connect.doc", s.Doc); s.Version != 0 {
		o.Add("connect.version", fmt.Sprint(s.Version))
	}
	if len(s.Parameters) > 0 {
		o.Add("connect.parameters", mapping.ParametersJSON(s))
	}
	if s.Default != nil {
		o.Add("connect.default", d.literal(s, s.Default))
	}
	if o.AddString("connect.name", s.Name); s.Type <= data.TypeInt16 {
		o.AddString("connect.type", s.Type.String())
	}
}

func (d *avroDefiner) hasStringKeys(s *data.Schema) bool {
	return s.Key != nil && s.Key.Type == data.TypeString && (!s.Key.Optional || d.optionalKeys)
}

// entry returns the record that holds one entry of a map.
func (d *avroDefiner) entry(s *data.Schema) string {
	fields := &data.Schema{
		Fields: []data.Field{{Name: "key", Schema: s.Key}, {Name: "value", Schema: s.Value}}}
	name := d.fullName(cmp.Or(s.Name, avroEntryName))
	for i := 2; s.Name == "" && d.records[name] != nil && !d.records[name].Equal(fields); i++ {
		name = fmt.Sprint(avroEntryName, i)
	}
	o := d.record(name, fields)
	if o == nil {
		return jsontext.Quote(name)
	} else if name != avroEntryName {
		o.Add("connect.internal.type", `"MapEntry"`)
	}
	return o.String()
}

func (d *avroDefiner) recordName(s *data.Schema) string {
	if s.Name != "" {
		return d.fullName(s.Name)
	}
	s = mapping.Optional(s)
	i := slices.IndexFunc(d.unnamed, s.Equal)
	if i < 0 {
		i, d.unnamed = len(d.unnamed), append(d.unnamed, s)
	}
	if i == 0 {
		return avroDefaultName
	}
	return fmt.Sprint(avroDefaultName, i+1)
}

func (d *avroDefiner) fullName(name string) string {
	parts := strings.Split(name, ".")
	for i := range parts {
		parts[i] = d.Rename(parts[i])
	}
	d.check(parts[len(parts)-1]) // registries accept any namespace
	return strings.Join(parts, ".")
}

func (d *avroDefiner) check(name string) {
	if !mapping.IsIdentifier(name) {
		d.fail(fmt.Errorf("%.100q is not a valid name in Avro; %s", name, mapping.NameRemedy))
	}
}

// record returns the definition of a record, or nil if it has been defined already.
func (d *avroDefiner) record(name string, s *data.Schema) (o jsontext.Object) {
	if first := d.records[name]; first != nil {
		if !(&data.Schema{Fields: first.Fields}).Equal(&data.Schema{Fields: s.Fields}) {
			d.fail(fmt.Errorf("two different structs are named %.200q; rename one", name))
		}
		return nil
	}
	d.records[name] = s
	fields := make([]string, len(s.Fields))
	for i, f := range s.Fields {
		fields[i] = d.field(f)
	}
	dot := strings.LastIndexByte(name, '.')
	o.Add("type", `"record"`).AddString("name", name[dot+1:])
	o.Add("namespace", jsontext.Quote(name[:max(dot, 0)]))
	o.Add("fields", "["+strings.Join(fields, ",")+"]")
	return o
}

func (d *avroDefiner) field(f data.Field) string {
	var o jsontext.Object
	var first *data.Schema
	name, s := d.Rename(f.Name), f.Schema
	if d.check(name); s != nil && s.Type == data.TypeStruct && s.Name != "" {
		first = d.records[d.fullName(s.Name)]
	}
	switch o.AddString("name", name).Add("type", d.schema(s)); {
	case s == nil, s.Default != nil && s.Optional && s.Type == data.TypeStruct:
	case s.Default != nil:
		d.nonFinite = false
		if text := d.literal(s, s.Default); !d.nonFinite {
			o.Add("default", text)
		}
	case s.Optional:
		o.Add("default", "null")
	}
	// A repeated record has the parameters of its first use, unless the field replaces them.
	if d.metadata && first != nil && len(s.Parameters)+len(first.Parameters) > 0 {
		o.Add("connect.parameters", mapping.ParametersJSON(s))
	}
	return o.String()
}

// literal returns a default in Avro's notation.
func (d *avroDefiner) literal(s *data.Schema, v any) string {
	if v == nil && s != nil && !s.Optional {
		v = s.Default
	}
	if v == nil || s == nil {
		return "null"
	}
	var o jsontext.Object
	var items []string
	switch v := v.(type) {
	case []byte:
		runes := make([]rune, len(v))
		for i, b := range v {
			runes[i] = rune(b)
		}
		return jsontext.Quote(string(runes))
	case []any:
		for _, element := range v {
			items = append(items, d.literal(s.Value, element))
		}
	case data.Map:
		for _, e := range v {
			key, value := d.literal(s.Key, e.Key), d.literal(s.Value, e.Value)
			o, items = append(o, key+":"+value), append(items, `{"key":`+key+`,"value":`+value+"}")
		}
		if d.hasStringKeys(s) {
			return o.String()
		}
	case *data.Struct:
		for i, f := range v.Schema.Fields {
			o.Add(d.Rename(f.Name), d.literal(f.Schema, v.Values[i]))
		}
		return o.String()
	default:
		text, err := data.AppendJSON(nil, data.Value{Schema: s, Data: v})
		d.fail(err)
		if s.Type == data.TypeFloat32 || s.Type == data.TypeFloat64 {
			d.nonFinite = d.nonFinite || strings.HasPrefix(string(text), `"`)
		}
		return string(text)
	}
	return "[" + strings.Join(items, ",") + "]"
}
