package confluent

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"odradek/connect/data"
	"odradek/connect/internal/convert/mapping"
	"odradek/connect/internal/exact"
	"odradek/schema/avro"
)

var physicalTypes = map[avro.Kind]data.Type{
	avro.Boolean: data.TypeBoolean, avro.Int: data.TypeInt32, avro.Long: data.TypeInt64,
	avro.Float: data.TypeFloat32, avro.Double: data.TypeFloat64, avro.Bytes: data.TypeBytes,
	avro.String: data.TypeString, avro.Record: data.TypeStruct, avro.Enum: data.TypeString,
	avro.Fixed: data.TypeBytes, avro.Array: data.TypeArray, avro.Map: data.TypeMap,
	avro.Null: data.TypeString, // the data model has no such type
}

// avroTranslator derives schemas of the data model from Avro types.
type avroTranslator struct {
	avroFormat
	named    map[*avro.Type]*data.Schema
	defaults []func() // to run when all types are complete
	err      error
}

func (x *avroTranslator) translate(t *avro.Type) *data.Schema {
	if s := x.named[t]; s != nil {
		return s
	} else if t.Kind == avro.Union {
		return x.union(t)
	}
	s := avroAnnotated(t)
	x.addAliases(s, mapping.TypeAliases, t.Aliases)
	switch {
	case t.Kind == avro.Record:
		// The optional copies that a recursive field makes share this array.
		s.Fields, x.named[t] = make([]data.Field, len(t.Fields)), s
		for i, f := range t.Fields {
			s.Fields[i] = data.Field{Name: f.Name, Schema: x.field(f)}
		}
	case t.Kind == avro.Map:
		s.Key, s.Value = &data.Schema{Type: data.TypeString}, x.translate(t.Items)
	case t.Kind == avro.Array && isEntry(t.Items):
		// The entry itself is translated as a record, which ends any recursion through it.
		if entry := x.translate(t.Items); entry.Fields[1].Schema != nil {
			s.Type, s.Key, s.Value = data.TypeMap, entry.Fields[0].Schema, entry.Fields[1].Schema
			break
		}
		fallthrough
	case t.Kind == avro.Array:
		s.Value = x.translate(t.Items)
	}
	return s
}

func (x *avroTranslator) addAliases(s *data.Schema, parameter string, aliases []string) {
	if x.isTarget && len(aliases) > 0 {
		mapping.SetParameter(s, parameter, strings.Join(aliases, " "))
	}
}

// avroAnnotated returns the schema of t without its members.
func avroAnnotated(t *avro.Type) *data.Schema {
	s := logicalSchema(t)
	if s == nil {
		s = &data.Schema{Type: physicalTypes[t.Kind], Optional: t.Kind == avro.Null}
		if s.Name, _ = t.Props.Text("connect.name"); !strings.HasPrefix(t.Name, avroDefaultName) {
			s.Name = cmp.Or(s.Name, t.Name)
		}
	}
	switch narrow, _ := t.Props.Text("connect.type"); {
	case t.Kind == avro.Int && narrow == "int8":
		s.Type = data.TypeInt8
	case t.Kind == avro.Int && narrow == "int16":
		s.Type = data.TypeInt16
	}
	if doc, ok := t.Props.Text("connect.doc"); ok {
		s.Doc = doc
	}
	s.Version = cmp.Or(intProperty(t.Props, "connect.version"), s.Version)
	addParameters(s, t.Props)
	if _, valid := s.Scale(); s.Name == data.DecimalName && !valid {
		s.Name = ""
	}
	return s
}

// intProperty returns an integer property, or 0.
func intProperty(props avro.Object, name string) (n int) {
	if v := props.Get(name); v != nil {
		n, _ = strconv.Atoi(v.Text)
	}
	return n
}

func addParameters(s *data.Schema, props avro.Object) {
	if parameters := props.Get("connect.parameters"); parameters != nil {
		for _, m := range parameters.Members {
			mapping.SetParameter(s, m.Name, m.Value.Text)
		}
	}
}

func isEntry(t *avro.Type) bool {
	internal, _ := t.Props.Text("connect.internal.type")
	return (t.Name == avroEntryName || internal == "MapEntry") && len(t.Fields) == 2 &&
		t.Fields[0].Name == "key" && t.Fields[1].Name == "value"
}

func (x *avroTranslator) field(f *avro.Field) *data.Schema {
	s, t := new(*x.translate(f.Type)), f.Type
	if t.Kind == avro.Union {
		t = cmp.Or(soleBranch(t), t)
	}
	if t.Kind == avro.Record && f.Props.Get("connect.parameters") != nil {
		s.Parameters = nil
		addParameters(s, f.Props)
	}
	x.addAliases(s, mapping.FieldAliases, f.Aliases)
	if f.Default == nil {
		return s
	}
	x.defaults = append(x.defaults, func() {
		payload, err := f.DefaultPayload()
		if err != nil { // registries accept invalid defaults
			return
		}
		// Avro's default stands only for a missing field, even with replace.null.with.default.
		v, _ := newAvroReader(payload).value(f.Type, s)
		if !s.Optional || x.isTarget || t.Props.Get("connect.default") != nil {
			s.Default = v
		} else if v != nil {
			exact.MarkFiller(s, v)
		}
	})
	return s
}

// soleBranch returns the branch of a union that has at most one besides null, or else nil.
func soleBranch(t *avro.Type) *avro.Type {
	switch b := t.Branches; {
	case len(b) == 1, len(b) == 2 && b[1].Kind == avro.Null:
		return b[0]
	case len(b) == 2 && b[0].Kind == avro.Null:
		return b[1]
	}
	return nil
}

// nullBranch returns the index of a union's null, or the number of its branches.
func nullBranch(t *avro.Type) int {
	for i, b := range t.Branches {
		if b.Kind == avro.Null {
			return i
		}
	}
	return len(t.Branches)
}

func (x *avroTranslator) union(t *avro.Type) *data.Schema {
	optional := nullBranch(t) < len(t.Branches)
	if sole := soleBranch(t); sole != nil && optional {
		return mapping.Optional(x.translate(sole))
	} else if sole != nil {
		return x.translate(sole)
	}
	s := &data.Schema{Type: data.TypeStruct, Name: mapping.UnionName, Optional: optional}
	var names []string
	for _, b := range t.Branches {
		name := cmp.Or(b.Name, string(b.Kind))
		if !x.fullNames && b.Name != "" {
			name = b.ShortName()
		}
		if b.Kind != avro.Null {
			names = append(names, name)
			branch := mapping.Optional(x.translate(b))
			x.addAliases(branch, mapping.FieldAliases, x.branchAliases(b))
			s.Fields = append(s.Fields, data.Field{Name: name, Schema: branch})
		}
	}
	if slices.Sort(names); len(slices.Compact(names)) < len(s.Fields) {
		x.err = fmt.Errorf("two branches of the %s have the same short name; set the converter's "+
			"enhanced.avro.schema.support=true", t)
	}
	return s
}

// promoted lists the other types that a type can read.
var promoted = map[avro.Kind][]string{avro.Long: {"int"}, avro.Float: {"int", "long"},
	avro.Double: {"int", "long", "float"}, avro.String: {"bytes"}, avro.Bytes: {"string"}}

// branchAliases returns the other fields of a writer's union that resolve to a branch.
func (x *avroTranslator) branchAliases(b *avro.Type) []string {
	aliases := slices.Clone(promoted[b.Kind])
	for _, alias := range b.Aliases {
		if !x.fullNames {
			alias = alias[strings.LastIndexByte(alias, '.')+1:]
		}
		aliases = append(aliases, alias)
	}
	return aliases
}
