package confluent

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"odradek/connect/data"
	"odradek/connect/internal/convert/mapping"
	"odradek/schema/protobuf"
)

const (
	wrappersFile = "google/protobuf/wrappers.proto"
	metaFile     = "confluent/meta.proto"
)

// wrapperScalars has the messages of wrappersFile and their types, in the file's order.
var wrapperScalars = [][2]string{{"DoubleValue", "double"}, {"FloatValue", "float"},
	{"Int64Value", "int64"}, {"UInt64Value", "uint64"}, {"Int32Value", "int32"},
	{"UInt32Value", "uint32"}, {"BoolValue", "bool"}, {"StringValue", "string"},
	{"BytesValue", "bytes"}}

var protoScalarNames = map[data.Type]string{
	data.TypeInt8: "int32", data.TypeInt16: "int32", data.TypeInt32: "int32", data.TypeInt64: "int64",
	data.TypeFloat32: "float", data.TypeFloat64: "double", data.TypeBoolean: "bool",
	data.TypeString: "string", data.TypeBytes: "bytes",
}

// logicalMessages has the message and the file for each of Kafka's logical types.
var logicalMessages = map[string][2]string{
	data.DecimalName:   {decimalMessage, "confluent/type/decimal.proto"},
	data.DateName:      {dateMessage, "google/type/date.proto"},
	data.TimeName:      {timeMessage, "google/type/timeofday.proto"},
	data.TimestampName: {timestampMessage, "google/protobuf/timestamp.proto"},
}

func wrapperFor(scalar string) string {
	i := slices.IndexFunc(wrapperScalars, func(w [2]string) bool { return w[1] == scalar })
	return "google.protobuf." + wrapperScalars[i][0]
}

// Define implements mapping.Format. Fields are numbered by their position.
func (f protoFormat) Define(s *data.Schema) (text, name string, err error) {
	return f.define(s, mapping.Variant{}, nil)
}

func (f protoFormat) define(
	s *data.Schema, v mapping.Variant, h history,
) (text, name string, err error) {
	text = "syntax = \"proto3\";\n"
	if scalar := protoScalarNames[s.Type]; scalar != "" {
		text += "package google.protobuf;\n"
		for _, w := range wrapperScalars {
			text += fmt.Sprintf("message %s {\n  %s value = 1;\n}\n", w[0], w[1])
		}
		return text, wrapperFor(scalar), nil
	} else if s.Type != data.TypeStruct {
		return "", "", errors.New("a Protobuf message cannot be an array or a map; wrap it with the " +
			"HoistField transform")
	}
	d := protoDefiner{protoFormat: f, Variant: v}
	parts := strings.Split(d.schemaName(s), ".")
	for i := range parts {
		parts[i] = d.identifier(parts[i])
	}
	last := len(parts) - 1
	if last > 0 {
		text += "package " + strings.Join(parts[:last], ".") + ";\n"
	}
	message := d.message(parts[last], s.Fields, h)
	if d.needsMark {
		d.use(metaFile)
		message += fmt.Sprintf("option (confluent.file_meta) = %v;\n", annotation{completeKey: "true"})
	}
	for _, file := range d.imports {
		text += "import " + strconv.Quote(file) + ";\n"
	}
	return text + message, strings.Join(parts, "."), d.err
}

// mayBeDefined reports whether a file has only the constructs of a bare definition.
func mayBeDefined(file protoreflect.FileDescriptor) bool {
	if file.Syntax() != protoreflect.Proto3 || proto.Size(file.Options()) > 0 {
		return false
	}
	return file.Messages().Len() == 1 && hasOnlyDefinedFields(file.Messages().Get(0))
}

func hasOnlyDefinedFields(m protoreflect.MessageDescriptor) bool {
	scalars := slices.Collect(maps.Values(protoScalarNames))
	for i := range m.Fields().Len() {
		f := m.Fields().Get(i)
		isKnown := f.Message() != nil || slices.Contains(scalars, f.Kind().String())
		if !isKnown || f.IsMap() || protobuf.Oneof(f) != nil {
			return false
		}
	}
	for i := range m.Messages().Len() {
		if !hasOnlyDefinedFields(m.Messages().Get(i)) {
			return false
		}
	}
	return true
}

type protoDefiner struct {
	protoFormat
	mapping.Variant
	needsMark bool // see completeKey
	imports   []string
	unnamed   int
	err       error
}

// scope is a message that is being defined.
type scope struct {
	nested  map[string]*data.Schema // only the fields of each nested message
	text    strings.Builder         // their definitions
	history history
}

func (d *protoDefiner) fail(err error) { d.err = cmp.Or(d.err, err) }

func (d *protoDefiner) use(file string) {
	if !slices.Contains(d.imports, file) {
		d.imports = append(d.imports, file)
	}
}

func (d *protoDefiner) schemaName(s *data.Schema) string {
	if s.Name != "" {
		return s.Name
	}
	d.unnamed++
	return fmt.Sprint("ConnectDefault", d.unnamed)
}

func (d *protoDefiner) identifier(name string) string {
	if name = d.Rename(name); !mapping.IsIdentifier(name) {
		d.fail(fmt.Errorf("%.100q is not a valid name in Protobuf; %s", name, mapping.NameRemedy))
	}
	return name
}

func (d *protoDefiner) message(name string, fields []data.Field, h history) string {
	in, number := &scope{nested: map[string]*data.Schema{}, history: h}, h.numbering()
	var text strings.Builder
	var nullable []string // the lists that get a flag
	for _, f := range fields {
		label, s, name := "", f.Schema, d.identifier(f.Name)
		switch {
		case s != nil && s.Type == data.TypeArray:
			label, s = "repeated ", s.Value
		case s != nil && s.Type == data.TypeMap:
			label = "repeated "
		case s != nil && s.Optional && d.optionals:
			label = "optional "
		}
		if s == nil || s != f.Schema && (s.Type == data.TypeArray || s.Type == data.TypeMap) {
			d.fail(mapping.InField(f.Name, errors.New("a Protobuf array cannot hold arrays, maps or "+
				"values without a schema")))
			break
		}
		fmt.Fprintf(&text, "%s%s %s = %d%s;\n",
			label, d.typeName(in, s, name), name, number(name), d.options(d.annotation(f.Schema, name, h)))
		if d.NullFlags && label == "repeated " && f.Schema.Optional {
			nullable = append(nullable, name)
		}
	}
	for _, list := range nullable {
		flag := list + "_is_null"
		for slices.ContainsFunc(fields, func(f data.Field) bool { return d.Rename(f.Name) == flag }) {
			flag += "_flag"
		}
		fmt.Fprintf(&text, "bool %s = %d%s;\n",
			flag, number(flag), d.options(annotation{nullFlagKey: list}))
	}
	return "message " + name + " {\n" + text.String() + in.text.String() + "}\n"
}

func (d *protoDefiner) typeName(in *scope, s *data.Schema, field string) string {
	if logical, ok := logicalMessages[s.Name]; ok {
		d.use(logical[1])
		return "." + logical[0]
	} else if scalar := protoScalarNames[s.Type]; scalar != "" && s.Optional && d.wrappers {
		d.use(wrappersFile)
		return "." + wrapperFor(scalar)
	} else if scalar != "" {
		return scalar
	}
	name, content := d.schemaName(s), &data.Schema{Fields: s.Fields}
	if name = d.identifier(name[strings.LastIndexByte(name, '.')+1:]); s.Type == data.TypeMap {
		name += "Entry"
		content.Fields = []data.Field{{Name: "key", Schema: s.Key}, {Name: "value", Schema: s.Value}}
	} else if name == field {
		name += "Message"
	}
	if first := in.nested[name]; first == nil {
		in.nested[name] = content
		in.text.WriteString(d.message(name, content.Fields, in.history.nested(name)))
	} else if !first.Equal(content) {
		d.fail(fmt.Errorf("two different structs are named %.200q; rename one", name))
	}
	return name
}

// annotation returns what the type of a field omits.
func (d *protoDefiner) annotation(s *data.Schema, field string, h history) annotation {
	a := annotation{}
	item := s
	if s.Type == data.TypeArray {
		item = s.Value
	}
	if d.metadata && !d.Bare {
		if s.Type == data.TypeArray || s.Type == data.TypeMap {
			d.describe(a, listPrefix, s)
		}
		if s.Type != data.TypeMap {
			d.describe(a, itemPrefix, item)
		}
		if a.name() != "" && h.isPlain(field, item) {
			a[plainKey] = "true"
		}
		mayBecomeTime := !d.key && (item.Type == data.TypeInt32 || item.Type == data.TypeInt64)
		d.needsMark = d.needsMark || len(a) > 0 || mayBecomeTime
	}
	a.addType(item)
	return a
}

// describe gives a key only its name, because every change of its schema moves it.
func (d *protoDefiner) describe(a annotation, prefix string, s *data.Schema) {
	a.addName(prefix, s)
	if !d.key {
		a.addDetails(prefix, s)
	}
}

func (d *protoDefiner) options(a annotation) string {
	if len(a) == 0 {
		return ""
	}
	d.use(metaFile)
	return fmt.Sprintf(" [(confluent.field_meta) = %v]", a)
}
